using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Tries the resolved spec of a stack on a copy of its present data.</summary>
internal sealed class ReleaseRehearsal(LeaderWork work, StackSpec release)
{
    private static readonly TimeSpan Settle = TimeSpan.FromSeconds(3);

    /// <inheritdoc cref="RehearsalRun.Preceding"/>
    public IReadOnlyList<Operation> Preceding { private get; init; } = [];

    /// <inheritdoc cref="RehearsalRun.Contents"/>
    public IReadOnlyList<Secret> Contents { private get; init; } = [];

    public TimeSpan? Limit { private get; init; }

    /// <returns>The sentences that tell a user of its success.</returns>
    public async Task<(RehearsalResult Result, List<string> Steps)> RunAsync(CancellationToken stop)
    {
        var (state, name) = (work.Store.State, RehearsalRun.NewName());
        if (PreviewNames.FindError(release.Name, name) is { } error)
            return (new RehearsalResult(Obstacle: error), []);
        var source = new RehearsalSource(state, release.Name);
        var rehearsal = new RehearsalSpec(state, release, source, RehearsalKind.Release, name).Plan();
        var began = work.Settings.Time.GetTimestamp();
        var run = new RehearsalRun(work, rehearsal)
        {
            Preceding = Preceding, Contents = Contents, Limit = Limit, Settle = Settle,
        };
        var result = await run.RunAsync(stop);
        var time = Amount.Time((long)work.Settings.Time.GetElapsedTime(began).TotalMilliseconds);
        return (result, [.. rehearsal.Notes, $"the rehearsal on a copy of the data has passed in {time}"]);
    }

    public static string Describe(RehearsalResult result) => result.Error is { } error
        ? $"the rehearsal has failed: {error}" : $"the release cannot be rehearsed: {result.Obstacle}";
}
