using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;

namespace Orchestrator.Control.Leading;

/// <summary>Chooses standbys, promotes them, and sends the nodes their orders.</summary>
internal sealed class StandbyLoop(
    ReplicatedStore store, LeaderProposals proposals, Sessions sessions, TimeProvider time, ILogger logger)
{
    // Services stand still during a handover, and each of its steps waits for the next round.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200), s_hurried = s_pause / 10;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await sessions.Returned.WaitAsync(cancellation);
        ClusterState? state = null;
        IReadOnlyList<StandbyGroup> groups = [];
        while (true)
        {
            // The reports are read first, because a node's report must not be newer than the state that judges it.
            var facts = sessions.Standbys();
            if (!ReferenceEquals(state, store.State))
                groups = StandbyGroups.Of(state = store.State);
            Order(new(state, groups, facts));
            var operations = new StandbyPlan(groups, facts).Next(state);
            var applied = await Task.WhenAll(operations.Select(operation => ProposeAsync(operation, cancellation)));
            var isUrgent = applied.Contains(true) || groups.Any(group => group.Held == StandbyGroup.HandingOver);
            await Task.Delay(isUrgent ? s_hurried : s_pause, time, cancellation);
        }
    }

    private void Order(NodeOrders all)
    {
        foreach (var session in all.NodeIds.Select(sessions.Find).OfType<AgentSession>())
        {
            var orders = all.For(session.NodeId);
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
