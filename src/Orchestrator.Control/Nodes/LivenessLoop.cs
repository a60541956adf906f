using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Nodes;

/// <summary>
/// Sets the status of nodes by their heartbeats, and marks the replicas of lost nodes as lost, so that the cluster
/// replaces them.
/// </summary>
internal sealed class LivenessLoop(
    ReplicatedStore store, LeaderProposals proposals, Heartbeats heartbeats, Sessions sessions, TimeProvider time,
    ILogger logger)
{
    internal static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(200);

    private readonly GivingUp _givingUp = new(time);
    private Task _confirming = Task.CompletedTask;

    /// <summary>
    /// Completes when replicas of nodes that are down may be replaced. After a restore from a backup, the nodes first
    /// get time to connect again.
    /// </summary>
    public Task Returned { get; init; } = Task.CompletedTask;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var deciding = Task.CompletedTask;
        while (true)
        {
            // The heartbeats are checked even while a change is being committed. A long gap between two checks is taken
            // for a pause of this process, and silent nodes would then get more time.
            var (silent, alive) = heartbeats.FindSilent(store.State.Nodes.Keys);
            if (deciding.IsCompleted)
            {
                await deciding;
                deciding = DecideAsync(silent, alive, cancellation);
            }
            await Task.Delay(LookPeriod, time, cancellation);
        }
    }

    private async Task DecideAsync(
        IReadOnlyList<string> silent, IReadOnlyList<string> alive, CancellationToken cancellation)
    {
        var state = store.State;
        var changes = Changes(state, time.GetUtcNow().ToUnixTimeMilliseconds(), silent, alive, heartbeats.SilenceOf);
        foreach (var change in changes)
            logger.LogInformation("node {Hostname} ({NodeId}) is {Status}", state.Nodes[change.NodeId].Hostname,
                change.NodeId, Describe(change));
        foreach (var change in changes.Where(change => change.Status == NodeStatus.NodeDown))
            sessions.End(change.NodeId);
        var givenUp = Returned.IsCompleted ? _givingUp.Next(state, heartbeats.SilenceOf) : [];
        IReadOnlyList<Operation> operations = [.. changes.Select(c => new Operation { SetNodeStatus = c }), .. givenUp];
        // If the disk is full, the change fails. The loop must continue, because agents must still learn that there is
        // a leader.
        if (operations.Count > 0)
            await proposals.TryProposeAsync(operations, cancellation);
        // Confirm heartbeats only after the change above, which replaces replicas of silent nodes. A confirmation
        // allows an agent to keep its replicas, so it must learn first which of them were replaced. Do not wait for the
        // confirmations, because a server that hangs may delay them.
        if (_confirming.IsCompleted)
        {
            await _confirming;
            _confirming = sessions.ConfirmAsync(cancellation);
        }
    }

    /// <summary>Returns the new status of each node that fell silent or came back.</summary>
    internal static IReadOnlyList<NodeStatusChange> Changes(
        ClusterState state, long nowMs, IReadOnlyList<string> silent, IReadOnlyList<string> alive, Func<string, Silence> silenceOf)
    {
        var down = silent.Select(state.Nodes.GetValueOrDefault).OfType<Node>().Where(n => n.Status != NodeStatus.NodeDown).ToList();
        var cutOff = state.Nodes.Values.Where(n => n.CutOff).ToList();
        var isMass = down.Count + cutOff.Count > 0 && MassLoss.IsOn(state, nowMs, silenceOf);
        var ready = alive.Where(id => state.Nodes.TryGetValue(id, out var node) && node.Status != NodeStatus.NodeReady).ToList();
        return
        [
            .. down.Select(n => new NodeStatusChange { NodeId = n.Id, Status = NodeStatus.NodeDown, CutOff = isMass }),
            // Nodes that fall silent together are probably only cut off by the network. If most of them are back, the
            // others have probably failed. They are now treated as lost, like any single node.
            .. cutOff.Where(n => !isMass && !ready.Contains(n.Id)).Select(n => new NodeStatusChange { NodeId = n.Id, Status = n.Status }),
            .. ready.Select(id => new NodeStatusChange { NodeId = id, Status = NodeStatus.NodeReady }),
        ];
    }

    private static string Describe(NodeStatusChange change) =>
        change.Status == NodeStatus.NodeReady ? "ready"
        : change.CutOff
            ? "down together with many others, probably because the network between them and the servers failed"
            : "down";
}
