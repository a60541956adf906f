using Orchestrator.Model.Reporting;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Replicas;

/// <summary>Takes back the replicas of a node that returns, if their successors do not serve yet. A restart would gain
/// nothing then.</summary>
internal static class ReturningReplicas
{
    /// <summary>Returns the state to remember for a replica that is given up, or null if it must never return. A
    /// replica with a lease is given up only after its node has stopped it.</summary>
    public static Observed? StateToKeep(Draft draft, Replica lost) =>
        draft.Level >= FormatLevel.Third && lost.Desired == DesiredState.DesiredRunning && !lost.Spec.IsFenced()
        && IsWorthKeeping(lost.Observed) ? lost.Observed : null;

    /// <summary>Applies a report on a replica that was given up, so that it does not return after it has
    /// ended.</summary>
    public static void Observe(Draft draft, Replica lost, Observed report)
    {
        var next = lost.Copy();
        next.LostAs = IsWorthKeeping(report) ? report.Clone() : null;
        draft.Put(next);
    }

    public static void Return(Draft draft, Node node)
    {
        var lost = draft.ReplicasOn(node.Id).All.Values.Where(r => r.LostAs is not null);
        foreach (var replica in lost.OrderByDescending(r => r.CreatedRevision).ToList())
            if (IsWanted(draft, node, replica) && HasItsResources(draft, node, replica) && !IsReplaced(draft, replica))
                TakeBack(draft, replica);
            else
                Observe(draft, replica, replica.Observed);
    }

    /// <summary>Stops the successors that a node's silence has caused, unless they serve already.</summary>
    public static void CancelSuccessors(Draft draft, Node silent)
    {
        var left = draft.ReplicasOn(silent.Id).All.Values
            .Where(r => r is { Rebalancing: true, Desired: DesiredState.DesiredRunning } && r.IsServing());
        foreach (var replica in left.ToList())
        {
            var successors = Rivals(draft, replica).Where(r => r.IsLive()).ToList();
            if (!successors.Exists(r =>
                r.IsServing() || r.SpecRevision != replica.SpecRevision || r.CreatedMs < silent.SilentSinceMs))
                Keep(draft, replica);
        }
    }

    /// <summary>Calls the move of a replica off, as if it had never begun.</summary>
    public static void Keep(Draft draft, Replica replica)
    {
        foreach (var successor in Rivals(draft, replica).Where(r => r.IsLive()).ToList())
            draft.Stop(successor);
        var next = replica.Copy();
        next.Rebalancing = false;
        PutAsNewest(draft, replica, next);
    }

    private static bool IsWorthKeeping(Observed observed) =>
        observed is { State: ReplicaState.Running, Health: not Health.Unhealthy };

    private static bool IsWanted(Draft draft, Node node, Replica replica) =>
        draft.Service(replica.ServiceId) is { Removing: false, Run: null or { State: RunState.RunActive } } service
        && !service.Stopped && !service.IsAsleep()
        && service.Spec.Mode == replica.Spec.Mode && !service.Spec.IsFenced() && !service.Spec.IsScheduled()
        && (service.Spec.Mode == ServiceMode.Global
            ? AskedSlots.MayRun(service, node, draft.Cluster) : replica.Slot <= service.Spec.Replicas);

    // The cluster treated the replica as ended, so it may have given away its addresses, volumes and secrets.
    private static bool HasItsResources(Draft draft, Node node, Replica replica) =>
        replica.LostAs.Addresses.All(a => draft.Network(a.Key) is { } network && HasAddress(network, node, a.Value))
        && SecretUsers.VersionsIn(replica.Spec).All(version => draft.Secrets.Find(version) is not null)
        && replica.SharedVolumes.All(client => SharedVolumes.IsCurrent(client, draft.Volume(client.Volume)))
        && VolumeNames.Declared(replica.Stack, replica.Spec, replica.Slot, draft.Level)
            .All(name => draft.Volume(name)?.On(replica.NodeOf(name)) is { LeftBehind: false, Held: "" } copy
                && (copy.IsOf(replica.ServiceId, replica.Slot) || !copy.IsOnlyHere()));

    private static bool HasAddress(Network network, Node node, string address) =>
        ObservedCheck.IsOf(network, node, address)
        && (Networks.NetworkRoom.HasRangesForAll(network)
            || network.Shares.Any(share => share.Number == Model.Specs.Subnet.Of(network).ShareOf(address)));

    // A later replica of another version belongs to an update, for which this replica would have to stop anyway.
    private static bool IsReplaced(Draft draft, Replica lost) => Rivals(draft, lost).Any(other =>
        other.SpecRevision != lost.SpecRevision ? other.CreatedRevision > lost.CreatedRevision
        : other.IsLive() ? HasTakenOver(draft, other, lost) && other.Desired == DesiredState.DesiredRunning
        : other.State() == ReplicaState.Complete && other.CreatedRevision > lost.CreatedRevision);

    private static bool HasTakenOver(Draft draft, Replica successor, Replica lost) =>
        draft.Level >= FormatLevel.Fifth && lost.LostAs is { Health: not Health.Starting, NotReady: false }
            ? successor.IsServing() : successor.State() >= ReplicaState.Starting;

    // The two versions of a blue-green rollout have a replica each in the same slot.
    private static IEnumerable<Replica> Rivals(Draft draft, Replica lost) =>
        draft.ReplicasOf(lost.ServiceId).Slot(lost.Slot).All.Where(other => other.Id != lost.Id
            && (other.SpecRevision == lost.SpecRevision
                || draft.Service(lost.ServiceId)!.Rollout?.WithoutTraffic.Count is null or 0));

    private static void TakeBack(Draft draft, Replica lost)
    {
        foreach (var successor in Rivals(draft, lost).Where(r => r.IsLive() && r.SpecRevision == lost.SpecRevision))
            if (successor.IsPlaced())
                ReplicaChanges.SetDesired(
                    draft, new() { ReplicaId = successor.Id, Desired = DesiredState.DesiredShutdown });
            else
                draft.Remove(successor);
        var next = lost.Copy();
        (next.Desired, next.Observed, next.LostAs) = (DesiredState.DesiredRunning, lost.LostAs, null);
        PutAsNewest(draft, lost, next);
        VolumeChanges.Placed(draft, next);
    }

    // The restart policy and the name of a slot refer to its newest replica, so the one that stays must be the newest.
    private static void PutAsNewest(Draft draft, Replica before, Replica next)
    {
        (next.Message, next.Reason, next.CreatedRevision) = ("", ReplicaReason.None, draft.Revision);
        draft.Remove(before);
        draft.Put(next);
    }
}
