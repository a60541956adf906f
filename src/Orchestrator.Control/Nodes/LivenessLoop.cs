using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Nodes;

/// <summary>
/// Sets the status of nodes by their signs of life, and marks the replicas of lost nodes as lost, so that the cluster
/// replaces them.
/// </summary>
internal sealed class LivenessLoop(LeaderWork work)
{
    private readonly GivingUp _givingUp = new(work.Clock);
    private Task _confirming = Task.CompletedTask;

    private Sessions Sessions => work.Sessions;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var deciding = Task.CompletedTask;
        while (true)
        {
            // The heartbeats are checked even while a change is being committed. A long gap between two checks is taken
            // for a pause of this process, and silent nodes would then get more time.
            var state = work.Store.State;
            var (limits, signs) = (work.Settings.Heartbeat.LimitsOf(state), Look(state));
            foreach (var (witness, trial) in Sessions.Witnesses.Ask(state, limits, signs))
                Sessions.Find(witness)?.Ask(trial);
            if (deciding.IsCompleted)
            {
                await deciding;
                deciding = DecideAsync(work.Store.State, limits, signs, cancellation);
            }
            var periodMs = LookPace.PeriodMs((long)work.Settings.Heartbeat.Period.TotalMilliseconds, limits, signs);
            await Tick.NextAsync(TimeSpan.FromMilliseconds(periodMs), work.Clock, cancellation);
        }
    }

    private List<NodeSigns> Look(ClusterState state)
    {
        var lost = work.Store.Late;
        var lostIds = (state.Cluster?.Servers ?? []).Where(s => lost.Contains(s.RaftAddress)).Select(s => s.Id);
        return
        [
            .. work.Heartbeats.Look([.. lostIds]).Select(signs => signs with
            {
                HasSession = Sessions.Find(signs.NodeId) is { IsRegistered: true },
                Reach = Sessions.Witnesses.About(signs.NodeId),
            }),
        ];
    }

    private async Task DecideAsync(
        ClusterState state, SilenceLimits limits, IReadOnlyList<NodeSigns> signs, CancellationToken cancellation)
    {
        var nowMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var changes = new NodeJudge(state, limits, nowMs, work.Heartbeats.SilenceOf).Changes(signs);
        foreach (var change in changes)
            Announce(state.Nodes[change.NodeId], change);
        // After a restore from a backup, the nodes first get time to connect again.
        var givenUp = Sessions.Returned.IsCompleted ? _givingUp.Next(state, work.Heartbeats.SilenceOf) : [];
        var conditions = new NodeConditions(state, Sessions.Machines.All, nowMs);
        foreach (var nodeId in conditions.FindShutOut().ToList())
            Sessions.End(nodeId);
        IReadOnlyList<Operation> operations =
            [.. changes.Select(c => new Operation { SetNodeStatus = c }), .. givenUp, .. conditions.FindChanges()];
        // If the disk is full, the change fails. The loop must continue, because agents must still learn that there is
        // a leader.
        if (operations.Count > 0)
            await work.Proposals.TryProposeAsync(operations, cancellation);
        // Confirm heartbeats only after the change above, which replaces replicas of silent nodes. A confirmation
        // allows an agent to keep its replicas, so it must learn first which of them were replaced. Do not wait for the
        // confirmations, because a server that hangs may delay them.
        if (_confirming.IsCompleted)
        {
            await _confirming;
            _confirming = Sessions.ConfirmAsync(cancellation);
        }
    }

    private void Announce(Node node, NodeStatusChange change)
    {
        work.Logger.LogInformation("node {Hostname} ({NodeId}) is {Status}", node.Hostname, node.Id, Describe(change));
        if (change is not { Status: NodeStatus.NodeReady, SilentMs: 0 })
            Sessions.End(node.Id);
    }

    private static string Describe(NodeStatusChange change) => change switch
    {
        { Status: NodeStatus.NodeReady, SilentMs: 0 } => "ready",
        { Status: NodeStatus.NodeReady } => "silent",
        { CutOff: true } =>
            "down together with many others, probably because the network between them and the servers failed",
        _ => "down",
    };
}
