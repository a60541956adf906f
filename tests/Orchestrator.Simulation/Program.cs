using System.Diagnostics;
using System.Globalization;
using System.IO.Compression;
using Orchestrator.Simulation.Bugs;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation;

/// <summary>Runs the tests, or simulations if the first argument is "sim". "--seeds N [--first S]" runs many seeds, of
/// all stories unless it has a first one. "--seed S [--bug NAME]" prints the trace of one. "--with" adds a server that
/// uses the Orchestrator.Model.dll of the last release. "--record" writes the log and that server's digests to a
/// file.</summary>
internal static class Program
{
    private const int TailLines = 120, FailuresMax = 20;

    public static int Main(string[] args) => args switch
    {
        ["sim", "--seed", var seed] => Replay(ulong.Parse(seed, CultureInfo.InvariantCulture), new Rules()),
        ["sim", "--seed", var seed, "--bug", var bug] =>
            Replay(ulong.Parse(seed, CultureInfo.InvariantCulture), PlantedBugs.Named(bug).Rules()),
        ["sim", "--seeds", var count, "--first", var first, "--bug", var bug] => Run(
            ulong.Parse(first, CultureInfo.InvariantCulture), int.Parse(count, CultureInfo.InvariantCulture),
            PlantedBugs.Named(bug).Rules),
        ["sim", "--seeds", var count] => RunAll(FirstSeed.New(), int.Parse(count, CultureInfo.InvariantCulture)),
        ["sim", "--seeds", var count, "--mix", var offset] =>
            RunAll(ulong.Parse(offset, CultureInfo.InvariantCulture), int.Parse(count, CultureInfo.InvariantCulture)),
        ["sim", "--seeds", var count, "--first", var first] => Run(ulong.Parse(first, CultureInfo.InvariantCulture), int.Parse(count, CultureInfo.InvariantCulture)),
        ["sim", "--seeds", var count, "--mix", var offset, "--with", var model] => Report(
            Stories.Mix(
                ulong.Parse(offset, CultureInfo.InvariantCulture), int.Parse(count, CultureInfo.InvariantCulture)),
            () => new MixedRules(new EarlierRelease(model))),
        ["sim", "--seed", var seed, "--with", var model, "--record", var path] =>
            Record(ulong.Parse(seed, CultureInfo.InvariantCulture), new EarlierRelease(model), path),
        _ => Xunit.Runner.InProc.SystemConsole.ConsoleRunner.Run(args).GetAwaiter().GetResult(),
    };

    private static int Replay(ulong seed, Rules rules)
    {
        var outcome = SimulationRun.Of(seed, rules, traces: true);
        foreach (var line in outcome.Trace)
            Console.WriteLine(line);
        Console.WriteLine(outcome.Failure ?? $"seed {seed}: all held, {outcome.Changes} changes, well {outcome.CalmMs / 1000} s after the trouble");
        return outcome.Failure is null ? 0 : 1;
    }

    private static string Line(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);

    private static int Record(ulong seed, EarlierRelease earlier, string path)
    {
        using var file = new BinaryWriter(new GZipStream(File.Create(path), CompressionLevel.SmallestSize));
        return Replay(seed, new MixedRules(earlier, file));
    }

    private static int Run(ulong first, int count) => Run(first, count, () => new Rules());

    private static int Run(ulong first, int count, Func<Rules> rules)
    {
        Console.WriteLine(Sweep.Repeat(first, count));
        return Report(Sweep.From(first, count), rules);
    }

    private static int RunAll(ulong offset, int count)
    {
        Console.WriteLine(Line($"the same seeds again: make sim SEEDS={count} MIX={offset}"));
        return Report(Stories.Mix(offset, count), () => new Rules());
    }

    private static int Report(IReadOnlyList<ulong> seeds, Func<Rules> rules)
    {
        var watch = Stopwatch.StartNew();
        var outcomes = Sweep.Of(seeds, rules, stopsAtFailure: false);
        var seconds = watch.Elapsed.TotalSeconds;
        var failed = outcomes.Where(o => o.Failure is not null).ToList();
        Console.WriteLine(Line($"{outcomes.Count} seeds in {seconds:0.0} s: {outcomes.Count / seconds:0} seeds/s"));
        Console.WriteLine(Line($"{outcomes.Average(o => o.Changes):0} changes ({outcomes.Max(o => o.Changes)} at most) and {outcomes.Average(o => o.VirtualMs) / 1000:0} virtual seconds each"));
        Console.WriteLine(Line($"well {outcomes.Average(o => o.CalmMs) / 1000:0} s after the trouble, {outcomes.Max(o => o.CalmMs) / 1000} s at most"));
        if (failed.Count == 0)
            return 0;
        foreach (var outcome in failed.Take(FailuresMax))
            Console.WriteLine($"failed: seed {outcome.Seed}: {outcome.Failure!.Split('\n')[0]}");
        Console.WriteLine($"{failed.Count} of {outcomes.Count} seeds failed");
        Console.WriteLine(Sweep.Explain(failed[0], rules, TailLines));
        return 1;
    }
}
