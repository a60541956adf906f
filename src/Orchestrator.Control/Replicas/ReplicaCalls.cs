using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Replicas;

internal static class ReplicaCalls
{
    /// <summary>
    /// Lists replicas. <paramref name="troubles"/> has problems of running ones, such as a full volume, by replica id.
    /// </summary>
    public static ListReplicasResponse List(ClusterState state, ListReplicasRequest request, long nowMs, IReadOnlyDictionary<string, string>? troubles = null)
    {
        var node = request.Node.Length > 0 ? Lookup.Node(state, request.Node) : null;
        var replicas = request.Service.Length > 0
            ? Lookup.ReplicasOf(state, Lookup.Service(state, request.Service, request.Stack)).Where(r => node is null || r.NodeId == node.Id)
            : (node is null ? state.Replicas : state.ReplicasOn(node.Id).All).Values.Where(r => request.Stack.Length == 0 || r.Stack == request.Stack);
        var shown = replicas.Where(r => request.All || r.IsLive() || IsLastWord(state, r));
        var unclaimed = UnclaimedReplicas.Of(state).Where(r => request.Service.Length == 0
            && (node is null || r.NodeId == node.Id) && (request.Stack.Length == 0 || r.Stack == request.Stack));
        return new ListReplicasResponse
        {
            Replicas = { shown.Select(r => Explained(state, r, nowMs, troubles)).Concat(unclaimed) },
            LeavingImages = { node is null ? [] : ImageChecks.Leaving(state, node) },
            LeavingVolumes = { node is null ? [] : FindLeaving(state, node) },
            LastCopies = { node is null ? [] : NodeRemoval.LastCopies(state, node.Id).Select(last => last.ToString()) },
        };
    }

    private static IEnumerable<string> FindLeaving(ClusterState state, Node node) =>
        StandbyGroups.Leaving(state, node.Id).Concat((node.MovesVolumes ? VolumeDepartures.Of(state) : [])
            .Where(departure => departure.From.Id == node.Id).SelectMany(departure => departure.Volumes));

    private static Replica Explained(
        ClusterState state, Replica replica, long nowMs, IReadOnlyDictionary<string, string>? troubles) =>
        HeldReplica.Explain(state, replica, nowMs) is { } held ? Saying(replica, ReplicaReason.SilentNode, held)
        : TroubleOf(replica, troubles) is { } trouble ? Saying(replica, ReplicaReason.Trouble, trouble)
        : HasWoken(state, replica) ? Saying(replica, ReplicaReason.Other, "it was idle")
        : replica;

    private static bool HasWoken(ClusterState state, Replica replica) => replica.Reason == ReplicaReason.Sleeps
        && state.Services.GetValueOrDefault(replica.ServiceId)?.IsAsleep() != true;

    private static string? TroubleOf(Replica replica, IReadOnlyDictionary<string, string>? troubles) =>
        replica.State() != ReplicaState.Running || troubles?.GetValueOrDefault(replica.Id) is not { } trouble ? null
        : replica.Observed.Message.Length > 0 ? $"{trouble}; {replica.Observed.Message}" : trouble;

    private static Replica Saying(Replica replica, ReplicaReason reason, string message)
    {
        var told = replica.Clone();
        told.Reason = reason;
        told.Message = told.Observed.Message = message;
        return told;
    }

    public static WhyReplicaResponse Why(ClusterState state, Replica replica) => new WhyReplicaResponse
    {
        Replica = replica, Nodes = { PlacementReview.Of(state, replica) },
        Size = Sizes.Describe(replica.Spec, state.Services[replica.ServiceId].MeasuredBytes()),
    };

    // Returns whether the replica is the newest of its slot. It is listed even after its end, because it shows why the
    // slot is not running. Earlier runs of a job are left out.
    private static bool IsLastWord(ClusterState state, Replica replica) =>
        state.ReplicasOf(replica.ServiceId).Slot(replica.Slot) is var slot && slot.Newest?.Id == replica.Id
        && !IsOfEarlierRun(state, replica.ServiceId)
        && !slot.All.Any(other => HasStayed(other, replica));

    // The failed successor of a move that was called off tells nothing about the slot any more.
    private static bool HasStayed(Replica old, Replica successor) => old.IsServing()
        && old.SpecRevision == successor.SpecRevision && old.WhyWaiting() == ReplicaReason.None && !old.Rebalancing;

    private static bool IsOfEarlierRun(ClusterState state, string runId) =>
        state.Services[runId].Run is { } run && state.Services.GetValueOrDefault(run.ServiceId) is { } job && job.Runs.LastOrDefault() != runId;
}
