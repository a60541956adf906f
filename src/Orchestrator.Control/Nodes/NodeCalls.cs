using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Nodes;

internal sealed class NodeCalls(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public ListNodesResponse List(ClusterState state) => new()
    {
        Nodes = { state.Nodes.Values },
        Troubles = { leader.Current?.Sessions.Troubles ?? [] },
        LockedServers = { (state.Cluster?.Servers ?? []).Where(s => s.Locked).Select(s => s.Hostname).Order(StringComparer.Ordinal) },
    };

    /// <summary>Problems of running replicas, such as a full volume, by replica id.</summary>
    public IReadOnlyDictionary<string, string> ReplicaTroubles => leader.Current?.Sessions.Machines.ReplicaTroubles() ?? new Dictionary<string, string>();

    public async Task<UpdateNodeResponse> UpdateAsync(
        UpdateNodeRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var node = Lookup.Node(store.State, request.Node);
        var update = new UpdateNode { NodeId = node.Id, SetLabels = { request.SetLabels }, RemoveLabels = { request.RemoveLabels } };
        if (request.HasAvailability)
            update.Availability = request.Availability;
        if (request.HasDrainDeadlineMs)
            update.DrainDeadlineMs = request.DrainDeadlineMs;
        update.MovesVolumes = request is { Availability: Availability.Drain, LeavesVolumes: false };
        if (update.MovesVolumes && store.State.FormatLevel < FormatLevel.Eighth
            && VolumeDepartures.HasData(store.State, node))
            throw Refusals.Precondition(
                $"the data on {node.Hostname} can follow a drain only when all servers run this release; finish the "
                + "upgrade, or drain with --leave-volumes");
        var others = request.DrainedToo.Where(_ => request.Availability == Availability.Drain)
            .Select(name => Lookup.Node(store.State, name).Id).Distinct()
            .Select(id => new UpdateNode(update) { NodeId = id });
        var change = new Change
        {
            Operations = { others.Prepend(update).Select(each => new Operation { UpdateNode = each }) },
        };
        var consent = new Consent(request.Accept);
        var stops = await FindStopsAsync(node, request, cancellation);
        var (result, warnings) = await proposals.PassAsync(change, caller.Actor, consent, cancellation);
        return result.Refusal is not null ? throw Refusals.Of(result.Refusal)
            : new UpdateNodeResponse { Node = store.State.Nodes[node.Id], Warnings = { stops, warnings } };
    }

    public async Task<RemoveNodeResponse> RemoveAsync(
        RemoveNodeRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var node = Lookup.NodeToRemove(store.State, request.Node);
        // A node whose agent was stopped in order stays ready for a while, because the agent may only be restarting.
        var isStopped = leader.Current is { } work && work.Sessions.Find(node.Id) is null
            && (caller.DryRun is null ? work.Heartbeats.EndRestart(node.Id)
                : work.Heartbeats.HasAnnouncedRestart(node.Id));
        if (node.IsSilent())
            throw Refusals.Precondition(
                $"node {node.Hostname} is silent, but may still run; remove it when `orc node ls` shows it as down");
        // Any other ready node cannot be removed, because its agent would register it again at once.
        if (node.Status == NodeStatus.NodeReady && !isStopped)
            throw Refusals.Precondition(
                $"node {node.Hostname} is still running and cannot be removed; drain it, stop its agent, and then "
                + "remove it");
        if (!request.Force && NodeRemoval.Obstacle(store.State, node) is { } obstacle)
            throw Refusals.Precondition($"{obstacle}. If the machine is broken, use --force");
        var change = new Change { Operations = { NodeRemoval.Operations(store.State, node, request.Force) } };
        if (isStopped)
            change.Operations.Insert(
                0, new() { SetNodeStatus = new() { NodeId = node.Id, Status = NodeStatus.NodeDown } });
        foreach (var removal in change.Operations.Select(o => o.RemoveNode).OfType<RemoveNode>())
            removal.Revoke = true;
        var answer = new RemoveNodeResponse { Warnings = { HeldReplica.WarnOfRemoval(store.State, node) } };
        var result = await proposals.ProposeAsync(change, caller.Actor, cancellation);
        return result.Refusal is null ? answer : throw Refusals.Of(result.Refusal);
    }

    private async Task<IEnumerable<string>> FindStopsAsync(
        Node node, UpdateNodeRequest request, CancellationToken cancellation)
    {
        if (request is not { Availability: Availability.Drain, IsForeseen: false, DrainDeadlineMs: >= 0 })
            return [];
        var drain = new ForecastDrainRequest
        {
            Nodes = { node.Id, request.DrainedToo }, LeavesVolumes = request.LeavesVolumes,
        };
        if (request.HasDrainDeadlineMs)
            drain.DeadlineMs = request.DrainDeadlineMs;
        return (await new ForecastCalls(store, proposals, leader).DrainAsync(drain, cancellation)).Stops;
    }
}
