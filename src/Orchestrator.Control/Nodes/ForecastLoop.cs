using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Nodes;

/// <summary>Keeps a forecast for the loss of each single machine, so that <c>orc status</c> only reads the result.
/// </summary>
/// <param name="readCounters">Returns the newest measurements by node id.</param>
internal sealed class ForecastLoop(LeaderWork work, Func<IReadOnlyDictionary<string, NodeCounters>> readCounters)
{
    // The loop rests in proportion to its work, so that a large cluster costs only a small share of one core.
    private const int RestFactor = 19, IdleFactor = 200;

    private static readonly TimeSpan MaxTurn = TimeSpan.FromMilliseconds(250), MinRest = TimeSpan.FromSeconds(0.5);

    // Measurements and the lag of standbys change without the state.
    private static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(15);

    private volatile Survival? _newest;

    /// <summary>Null while the cluster has only one worker, which nothing could replace.</summary>
    public Survival? Newest => HasChoice(work.Store.State) ? _newest : null;

    private TimeProvider Time => work.Settings.Time;

    public ForecastFacts ReadFacts(ClusterState state) => new ForecastFacts(
        work.Clock.GetUtcNow().ToUnixTimeMilliseconds(), work.Settings.Heartbeat.LimitsOf(state),
        work.Sessions.Standbys())
    {
        Counters = readCounters(), Images = work.Sessions.Images.Nodes,
        UnreachableServers = [.. work.Store.Unreachable.Select(server => server.RaftAddress)],
    };

    public async Task RunAsync(CancellationToken stop)
    {
        await work.Sessions.Returned.WaitAsync(stop);
        while (true)
        {
            // A new leader lacks the reports of the agents at first, and one change is often followed by others.
            await Task.Delay(MinRest, Time, stop);
            var (state, began) = (work.Store.State, Time.GetTimestamp());
            if (!HasChoice(state))
            {
                _newest = null;
                await work.Store.WaitForRevisionAfterAsync(state.Revision, stop);
                continue;
            }
            await SurveyAsync(state, stop);
            var idle = Time.GetElapsedTime(began) * IdleFactor / RestFactor;
            await work.Store.WaitForChangeAsync(state.Revision, idle > RefreshPeriod ? idle : RefreshPeriod, stop);
        }
    }

    private static bool HasChoice(ClusterState state) => state.Nodes.Count > 1;

    private async Task SurveyAsync(ClusterState state, CancellationToken stop)
    {
        var (facts, began) = (ReadFacts(state), Time.GetTimestamp());
        var (forecaster, singles) = (new Forecaster(state, facts), new List<MachineLoss>());
        foreach (var machine in MachineSet.ListSingles(state))
        {
            if (Time.GetElapsedTime(began) > MaxTurn)
                began = await RestAsync(began, stop);
            singles.Add(MachineLoss.Of(forecaster.Lose(machine)));
        }
        _newest = MachineLoss.Survey(singles, facts.NowMs);
        await RestAsync(began, stop);
    }

    private async Task<long> RestAsync(long began, CancellationToken stop)
    {
        await Task.Delay(Time.GetElapsedTime(began) * RestFactor, Time, stop);
        return Time.GetTimestamp();
    }
}
