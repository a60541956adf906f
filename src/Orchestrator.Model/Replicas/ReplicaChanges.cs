using Orchestrator.Model.Isolating;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Replicas;

internal static class ReplicaChanges
{
    public static Refusal? Create(Draft draft, Replica wanted)
    {
        if (wanted.Id.Length == 0 || draft.Replica(wanted.Id) is not null)
            return Refuse.Conflict($"replica '{wanted.Id}': the id is empty or taken");
        if (draft.Service(wanted.ServiceId) is not { } service)
            return Refuse.NotFound($"replica {wanted.Id}: there is no service {wanted.ServiceId}");
        if (wanted.Slot < 1)
            return Refuse.Invalid($"replica {wanted.Id}: slot is {wanted.Slot}; slots count from 1");
        if (wanted.Spec is null && wanted.SpecRevision != service.SpecRevision)
            return Refuse.Conflict($"replica {wanted.Id}: spec revision {wanted.SpecRevision} is not the service's ({service.SpecRevision})");
        var node = wanted.IsPlaced() ? draft.Node(wanted.NodeId) : null;
        if (wanted.IsPlaced() && node is null)
            return Refuse.NotFound($"replica {wanted.Id}: there is no node {wanted.NodeId}");
        if (node is not null && CheckIsolation(draft, service.Stack, wanted.Spec ?? service.Spec, node) is { } weaker)
            return weaker;
        var replica = wanted.Copy();
        // These strings come from the state and not from the change, so that all replicas share them in memory.
        // Otherwise a large cluster would need a copy for every replica.
        (replica.ServiceId, replica.Stack, replica.Service, replica.NodeId) = (service.Id, service.Stack, service.Name, node?.Id ?? "");
        replica.Spec = wanted.Spec?.Clone() ?? service.Spec;
        replica.Desired = DesiredState.DesiredRunning;
        replica.Observed = new Observed { State = wanted.IsPlaced() ? ReplicaState.Assigned : ReplicaState.Pending };
        replica.CreatedMs = draft.NowMs;
        replica.CreatedRevision = draft.Revision;
        if (wanted.Preparation is { } preparation)
            replica.Preparation = Preparations.At(draft, preparation);
        (replica.RunningMs, replica.NotReadyMs, replica.Rebalancing) = (0, 0, false);
        replica.SlotHostname = replica.IsPlaced() ? HostnameChanges.NameFor(draft, replica) : "";
        replica.SizeBytes = replica.IsPlaced() ? service.MeasuredBytes() : 0;
        SharedVolumeChanges.Bind(draft, replica);
        draft.Put(replica);
        if (replica.IsPlaced())
            NotePlace(draft, replica);
        return null;
    }

    public static Refusal? Assign(Draft draft, AssignReplica assign)
    {
        if (draft.Replica(assign.ReplicaId) is not { } replica)
            return Unknown(assign.ReplicaId);
        if (draft.Node(assign.NodeId) is not { } node)
            return Refuse.NotFound($"replica {replica.Id}: there is no node {assign.NodeId}");
        if (replica.IsPlaced() || !replica.IsLive())
            return Refuse.Conflict($"replica {replica.Id}: it is placed or ended already; a replica is placed once");
        if (CheckIsolation(draft, replica.Stack, replica.Spec, node) is { } weaker)
            return weaker;
        var next = replica.Copy();
        next.NodeId = node.Id;
        next.SlotHostname = HostnameChanges.NameFor(draft, next);
        next.SizeBytes = draft.Service(replica.ServiceId).MeasuredBytes();
        next.Gpus.Add(assign.Gpus);
        next.SharedVolumes.Add(assign.SharedVolumes);
        SharedVolumeChanges.Bind(draft, next);
        (next.Message, next.Reason) = ("", ReplicaReason.None);
        next.Observed = new Observed { State = ReplicaState.Assigned };
        draft.Put(next);
        NotePlace(draft, next);
        return null;
    }

    public static Refusal? SetDesired(Draft draft, SetDesired set)
    {
        if (draft.Replica(set.ReplicaId) is not { } replica)
            return Unknown(set.ReplicaId);
        if (replica.Desired == set.Desired)
            return null;
        if (set.Desired != DesiredState.DesiredShutdown)
            return Refuse.Invalid($"replica {replica.Id}: desired state went to shutdown and never goes back; create another replica");
        draft.Stop(replica, set.Message, set.Reason);
        return null;
    }

    public static Refusal? Yield(Draft draft, YieldReplica yield)
    {
        if (draft.Replica(yield.ReplicaId) is not { } replica)
            return Unknown(yield.ReplicaId);
        var next = replica.Copy();
        next.Rebalancing = !yield.Stays;
        if (yield.DropsSpare && draft.Level >= FormatLevel.Eighth)
            ReturningReplicas.Keep(draft, replica);
        else
            draft.Put(next);
        return null;
    }

    public static Refusal? SetMessage(Draft draft, SetMessage set)
    {
        if (draft.Replica(set.ReplicaId) is not { } replica)
            return Unknown(set.ReplicaId);
        if (replica.Message == set.Message && replica.Reason == set.Reason)
            return null;
        var next = replica.Copy();
        (next.Message, next.Reason) = (set.Message, set.Reason);
        draft.Put(next);
        return null;
    }

    /// <summary>Applies an agent's report. Reports may come late, twice, or after the record was removed. A report that
    /// does not advance the state is ignored.</summary>
    public static Refusal? SetObserved(Draft draft, SetObserved report)
    {
        if (draft.Replica(report.ReplicaId) is not { } replica || report.Observed is not { } observed)
        {
            Unclaimed.Observe(draft, report);
            return null;
        }
        if (replica.NodeId != report.NodeId)
            return Refuse.Conflict($"replica {replica.Id}: it is on node '{replica.NodeId}', so node '{report.NodeId}' cannot report on it");
        if (replica.LostAs is { } lostAs && Enum.IsDefined(observed.State) && !IsLate(observed, lostAs, draft.Level))
            ReturningReplicas.Observe(draft, replica, observed);
        if (!replica.IsLive() || IsLate(observed, replica.Observed, draft.Level)
            || !Enum.IsDefined(observed.State) || observed.Equals(replica.Observed))
            return null;
        var next = replica.Copy();
        next.Observed = observed.Clone();
        // The node lost the connection to the servers, and stopped the replica by itself. The replica is marked as no
        // longer wanted, because its end must not be treated as a failure.
        if (observed.State == ReplicaState.Orphaned)
            next.Desired = DesiredState.DesiredShutdown;
        if (next.RunningMs == 0 && observed.State == ReplicaState.Running)
            next.RunningMs = draft.NowMs;
        next.NotReadyMs = !observed.NotReady ? 0 : replica.NotReadyMs > 0 ? replica.NotReadyMs : draft.NowMs;
        draft.Put(next);
        VolumeChanges.Observed(draft, next);
        PathFindings.Observed(draft, next);
        NetworkShares.Observed(draft, next);
        WriterLeases.Note(draft, next);
        return null;
    }

    // Returns whether a report is late, so that it must be ignored. It is late if the known state or health of the
    // replica is further advanced. Readiness may change both ways, so its reports are compared by their time
    // (ReadinessMs). The list of open ports only grows.
    private static bool IsLate(Observed report, Observed known, int level) =>
        level >= FormatLevel.Seventh && IsOfAnotherStart(report, known) ? report.Restarts < known.Restarts
        : (report.State, report.Health, report.ReadinessMs, report.OpenPorts.Count)
            .CompareTo((known.State, known.Health, known.ReadinessMs, known.OpenPorts.Count)) < 0;

    // A node without a leader restarts an unhealthy container, whose health then begins anew.
    private static bool IsOfAnotherStart(Observed report, Observed known) => report.State == known.State
        && report.Restarts != known.Restarts && (report.Health == Health.Unhealthy || known.Health == Health.Unhealthy);

    /// <summary>Marks a replica as ended because its node is lost. It may return with its node
    /// (<see cref="ReturningReplicas"/>). The operation is refused if the node has come back already, because then
    /// nothing is lost.</summary>
    public static Refusal? Orphan(Draft draft, string id)
    {
        if (draft.Replica(id) is not { } replica)
            return Unknown(id);
        if (!replica.IsLive())
            return null;
        if (draft.Node(replica.NodeId) is { Status: NodeStatus.NodeReady } back)
            return Refuse.Conflict($"replica {id}: its node {back.Hostname} is back");
        var next = replica.Copy();
        (next.Desired, next.LostAs) = (DesiredState.DesiredShutdown, ReturningReplicas.StateToKeep(draft, replica));
        next.Observed = replica.Observed.Clone();
        next.Observed.State = ReplicaState.Orphaned;
        next.Observed.FinishedMs = draft.NowMs;
        draft.Put(next);
        VolumeChanges.Observed(draft, next);
        NetworkShares.Observed(draft, next);
        return null;
    }

    public static Refusal? Remove(Draft draft, string id)
    {
        if (draft.Replica(id) is not { } replica)
            return Unknown(id);
        if (replica.IsLive())
            return Refuse.Conflict($"replica {id}: it is {replica.State()}; only a replica that ended is removed");
        draft.Remove(replica);
        return null;
    }

    // A demand or the node's agent may have changed since the leader chose the node.
    private static Refusal? CheckIsolation(Draft draft, string stack, ServiceSpec spec, Node node) =>
        draft.Level < FormatLevel.Fourth
        || (NodeOffers.Obeys(node.Description, spec) && draft.Accounts.DemandsOn(stack).AreMetBy(spec)) ? null
            : Refuse.Conflict($"service {spec.Name}: its replica would have too little isolation on {node.Hostname}");

    private static void NotePlace(Draft draft, Replica replica)
    {
        VolumeChanges.Placed(draft, replica);
        NetworkShares.Placed(draft, replica);
        WriterLeases.Note(draft, replica);
    }

    private static Refusal Unknown(string id) => Refuse.NotFound($"replica {id}: there is no such replica");
}
