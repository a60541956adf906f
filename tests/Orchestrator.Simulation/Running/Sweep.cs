using System.Collections.Concurrent;
using System.Globalization;

namespace Orchestrator.Simulation.Running;

/// <summary>Runs many seeds in parallel, each in one thread.</summary>
internal static class Sweep
{
    /// <summary>Returns the outcomes, ordered by seed. If <paramref name="stopsAtFailure"/> is set, no new seed begins
    /// after a failure, not even a lower one.</summary>
    public static IReadOnlyList<Outcome> Of(IReadOnlyList<ulong> seeds, Func<Rules> rules, bool stopsAtFailure)
    {
        var outcomes = new ConcurrentBag<Outcome>();
        // Without this limit, the thread pool would start more and more seeds at once, and each would take longer.
        var options = new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount };
        Parallel.For(0, seeds.Count, options, (i, loop) =>
        {
            var outcome = SimulationRun.Of(seeds[i], rules(), traces: false);
            outcomes.Add(outcome);
            if (stopsAtFailure && outcome.Failure is not null)
                loop.Stop();
        });
        return [.. outcomes.OrderBy(o => o.Seed)];
    }

    public static IReadOnlyList<Outcome> Of(ulong first, int count, Func<Rules> rules, bool stopsAtFailure) =>
        Of(From(first, count), rules, stopsAtFailure);

    public static IReadOnlyList<ulong> From(ulong first, int count) =>
        [.. Enumerable.Range(0, count).Select(index => first + (ulong)index)];

    /// <summary>Returns the command that runs these seeds again.</summary>
    public static string Repeat(ulong first, int count) => string.Create(CultureInfo.InvariantCulture, $"the same seeds again: make sim SEEDS={count} FIRST={first}");

    /// <summary>Runs the failed seed again, and returns its failure with the last lines of the trace.</summary>
    public static string Explain(Outcome failed, Func<Rules> rules, int lines)
    {
        var traced = SimulationRun.Of(failed.Seed, rules(), traces: true);
        var (what, where) = ($"seed {failed.Seed}: {failed.Failure}", $"the last {lines} lines of its trace; all of it: make sim SEED={failed.Seed}");
        return string.Join('\n', [what, where, .. traced.Trace.TakeLast(lines)]);
    }
}
