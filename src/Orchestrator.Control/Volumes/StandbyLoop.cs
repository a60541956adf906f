using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Chooses standbys, promotes them, and sends the nodes their orders.</summary>
internal sealed class StandbyLoop(
    ReplicatedStore store, LeaderProposals proposals, Sessions sessions, RunningTransfers transfers,
    SnapshotRequests requests, TimeProvider time, ILogger logger)
{
    // Services stand still during a handover, and each of its steps waits for the next round.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200), s_hurried = s_pause / 10;
    private static readonly TimeSpan s_withoutStandbys = TimeSpan.FromSeconds(1);

    // Each change of the offset sends new orders to all nodes.
    private const long ClockToleranceMs = 100;

    private long? _clockOffsetMs;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await sessions.Returned.WaitAsync(cancellation);
        ClusterState? state = null;
        IReadOnlyList<StandbyGroup> groups = [];
        while (true)
        {
            // The reports are read first, because a node's report must not be newer than the state that judges it.
            var facts = sessions.Standbys();
            var running = transfers.Arrivals;
            FollowClock(facts);
            var before = state;
            state = store.State;
            if (!ReferenceEquals(state, before))
                groups = StandbyGroups.Of(state);
            var orders = new NodeOrders(state, groups, facts) { Hurried = requests.ServiceIds };
            Order(orders, new UnusedArrivals(state, running, facts));
            var operations = new StandbyPlan(groups, facts).Next(state);
            var applied = await Task.WhenAll(operations.Select(operation => ProposeAsync(operation, cancellation)));
            var isUrgent = applied.Contains(true) || groups.Any(group => group.Held == StandbyGroup.HandingOver);
            if (groups.Count > 0 || !ReferenceEquals(state, before))
                await Task.Delay(isUrgent ? s_hurried : Tick.Until(s_pause, time), time, cancellation);
            if (groups.Count == 0)
                await store.WaitForChangeAsync(state.Revision, Tick.Until(s_withoutStandbys), cancellation);
        }
    }

    private void FollowClock(StandbyFacts facts)
    {
        var offsetMs = time.GetUtcNow().ToUnixTimeMilliseconds() - facts.ClusterMs;
        if (facts.ClusterMs != 0 && (_clockOffsetMs is not { } told || Math.Abs(offsetMs - told) > ClockToleranceMs))
            _clockOffsetMs = offsetMs;
    }

    private void Order(NodeOrders all, UnusedArrivals unused)
    {
        foreach (var session in all.NodeIds.Select(sessions.Find).OfType<AgentSession>())
        {
            var orders = all.For(session.NodeId);
            orders.UnusedArrivals.Add(unused.On(session.NodeId));
            if (_clockOffsetMs is { } offsetMs)
                orders.ClockOffsetMs = offsetMs;
            foreach (var followed in orders.Followed)
                followed.Owner = sessions.Images.TunnelTo(followed.PeerId, session.NodeId);
            session.Order(orders);
        }
    }

    private async Task<bool> ProposeAsync(Operation operation, CancellationToken cancellation)
    {
        var isApplied = await proposals.TryProposeAsync([operation], cancellation) is { Refusal: null };
        if (isApplied && operation.ChangeStandby is { Promote: { } promotion } change)
            logger.LogInformation(
                "volume {Names} continues on {Hostname} from snapshot {Snapshot}",
                string.Join(", ", change.Volumes.Select(volume => volume.Name)),
                store.State.Nodes.GetValueOrDefault(promotion.NodeId)?.Hostname, promotion.Snapshot);
        return isApplied;
    }
}
