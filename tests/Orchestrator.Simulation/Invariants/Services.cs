using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>After the failures, every service has exactly the replicas of its current spec, and they serve on allowed
/// nodes. Otherwise the service must give a valid reason.</summary>
internal sealed class Services(SimulatedCluster cluster) : Invariant(cluster)
{
    public override IEnumerable<string> Unsettled()
    {
        var state = Cluster.Log.Newest;
        // JobRuns checks the runs of jobs, and StandbyVolumes checks the services that have a standby.
        foreach (var service in state.Services.Values.Where(s => s.Run is null))
            if (service.Removing)
                yield return $"{service.Id} is still being removed";
            else if (!service.Spec.HasStandby() && !HasLostPrimary(state, service))
                foreach (var wrong in Wrong(state, service))
                    yield return wrong;
    }

    private IEnumerable<string> Wrong(ClusterState state, Service service)
    {
        var slots = AskedSlots.Of(state, service).All
            .Select(number => (Number: number, Why: Why(state, AsItGoesOn(state, service, number), number))).ToList();
        // An update stops when one slot is in trouble, so the others keep the old version. A blue-green rollout then
        // keeps both versions.
        var stopped = slots.Any(s => s.Why == "");
        foreach (var (number, why) in slots)
            if (why is { Length: > 0 } && !(stopped && (service.HasNoTraffic() || HasReadyTwin(state, service, number)))
                && !(stopped && Serving(state, service, number) is { } old && old.SpecRevision != service.SpecRevision))
                yield return $"{service.Id}.{number} ({service.Spec.Container.Image}): {why}";
    }

    // While no node meets new constraints, each slot must go on with its version under the former ones.
    private static Service AsItGoesOn(ClusterState state, Service service, int number)
    {
        var all = state.ReplicasOf(service.Id).Slot(number).All.Where(r => !service.HasNoTraffic(r.SpecRevision));
        if (!Oracle.IsBlocked(state, service) || service.HasNoTraffic()
            || all.MaxBy(r => (r.IsServing(), r.CreatedRevision)) is not { } last)
            return service;
        var former = new ServiceSpec(service.SpecOf(last));
        former.Constraints.Clear();
        former.Constraints.Add(service.FormerConstraints.All);
        var hasRun = state.ReplicasOf(service.Id).All.Any(replica => replica.RunningMs > 0
            && replica.Spec.Mode == service.Spec.Mode && !service.HasNoTraffic(replica.SpecRevision));
        return hasRun && service.Spec.Job is null && state.Nodes.Values.Any(node => Oracle.Allows(former, node))
            ? new Service(service) { Spec = former, SpecRevision = last.SpecRevision } : service;
    }

    // New limits reach the slots in turn, as an update does.
    private static bool HasReadyTwin(ClusterState state, Service service, int number) =>
        state.ReplicasOf(service.Id).Slot(number).All.Where(r => r.IsLive()).ToList() is [var old, var twin]
        && old.IsServing() && !twin.Spec.HasLimitsOf(old.Spec) && twin.WhyWaiting() == ReplicaReason.OldReplica;

    private static Replica? Serving(ClusterState state, Service service, int number) =>
        state.ReplicasOf(service.Id).Slot(number).All.Where(r => r.IsLive()).ToList() is [var one]
        && one.Desired == DesiredState.DesiredRunning && one.IsServing() ? one : null;

    /// <summary>Returns null if the slot is as it should be. An empty text means that there is a valid reason why it is
    /// not, and any other text describes the fault.</summary>
    private string? Why(ClusterState state, Service service, int number)
    {
        // During a blue-green rollout only the replicas of the new version are checked.
        var all = state.ReplicasOf(service.Id).Slot(number).All
            .Where(r => !service.HasNoTraffic() || r.SpecRevision == service.SpecRevision).ToList();
        if (all.Exists(r => IsHeldWithItsData(state, service, r)))
            return "";
        if (all.Exists(r => r.IsLive() && r.WhyWaiting() == ReplicaReason.DataStays))
            return Oracle.FindNodeForData(state, service, number) is { } free
                ? $"its data stays, but {free.Id} has room" : "";
        if (all.Exists(r => r.IsLive() && r.WhyWaiting() == ReplicaReason.DataMoves) && HasReasonToWait(state, service))
            return "";
        // The minimum of available replicas may keep a replica on a drained node.
        if (service.Spec.MinAvailable > 0
            && all.Exists(r => r.IsServing()
                && r.WhyWaiting() is ReplicaReason.WaitsToMove or ReplicaReason.KeptAvailable))
            return "";
        // A constraint that no node meets stops nothing, and one slot at a time looks for a place.
        if (all.Exists(r => r.IsServing() && r.WhyWaiting() == ReplicaReason.WaitsToMove
                && !state.Nodes[r.NodeId].IsDraining())
            && state.ReplicasOf(service.Id).All.Any(r => r.IsLive() && r.HasNoPlace()))
            return "";
        // The only attempt of a job must not start again elsewhere, so a drain without a deadline waits for its end.
        if (Serving(state, service, number) is { OneAttempt: true } attempt && IsReal(attempt)
            && attempt.SpecRevision == service.SpecRevision
            && state.Nodes[attempt.NodeId] is { Availability: Availability.Drain, DrainDeadlineMs: 0 })
            return "";
        if (Serving(state, service, number) is { } one && one.SpecRevision == service.SpecRevision)
            return IsWhereItMayBe(state, service, one) ? IsReal(one) ? null : $"{one.Id} does not really run" : $"{one.Id} is on {one.NodeId}, where it may not be";
        // While an update waits for a dependency, the old replica serves, even if a newer one was stopped meanwhile.
        if (service.Spec.DependsOn.Count > 0 && Serving(state, service, number) is { } old
            && old.SpecRevision != service.SpecRevision)
            return "";
        // During a blue-green rollout, the replica of the old version may be the newest one.
        return all.Count == 0 ? "nothing"
            : Excuse(state, service, all.Find(r => r.IsPreparing() || r.HasNoPlace())
            ?? all.OrderBy(r => service.Rollout.WithoutTraffic.Contains(r.SpecRevision) ? 0 : 1).Last())
            ?? string.Join(", ", all.Select(LastState.Describe));
    }

    // Such replicas wait for a user, who must choose a copy or a backup.
    private bool HasLostPrimary(ClusterState state, Service service) => service.Spec.HasSharedVolume()
        && state.Volumes.Values.Where(volume => volume.Stack == service.Stack).SelectMany(volume => volume.Copies)
            .Any(copy => !copy.LeftBehind && Cluster.Machine(copy.NodeId) is not { IsOn: true, WasWiped: false });

    // The long default of the lease outlasts a run. It costs nothing only if no other node could take the slot.
    private static bool IsHeldWithItsData(ClusterState state, Service service, Replica replica) =>
        replica.IsLive() && replica.Spec.IsDefault(DefaultKeys.Fence)
        && state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: NodeStatus.NodeDown }
        && !state.Nodes.Values.Any(node => node.Id != replica.NodeId
            && Oracle.HasData(state, service, replica.Spec, replica.Slot, node));

    // A move stops neither the only attempt of a job, nor a replica that another one cannot stand in for.
    private static bool HasReasonToWait(ClusterState state, Service service) => state.Replicas.Values.Any(other =>
        other.Stack == service.Stack && other.IsLive() && other.Spec.Container.Mounts.Count > 0
        && (other.OneAttempt || state.Services[other.ServiceId].Spec.MinAvailable > 0
            || (!other.IsServing() && other.WhyWaiting() != ReplicaReason.DataMoves)));

    private bool IsReal(Replica replica) =>
        Cluster.Machine(replica.NodeId) is { IsOn: true } machine && machine.Containers.GetValueOrDefault(replica.Id) is { State: ContainerState.Running };

    private static bool IsWhereItMayBe(ClusterState state, Service service, Replica replica) =>
        state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: NodeStatus.NodeReady, Availability: Availability.Active } node
        && Oracle.Allows(service.Spec, node);

    private static bool MayHave(Service service, int slot, Node node) => service.Spec.Mode != ServiceMode.Global || AskedSlots.SlotOf(node) == slot;

    /// <summary>Returns an empty text for a valid reason, and null if there is none. Any other text says why the reason
    /// is false.</summary>
    private static string? Excuse(ClusterState state, Service service, Replica newest)
    {
        var (reason, message) = (newest.WhyWaiting(), newest.Message);
        if (reason == ReplicaReason.NoNode)
            return state.Nodes.Values
                .FirstOrDefault(n => MayHave(service, newest.Slot, n)
                    && Oracle.Fits(
                        state, service.Stack, Asked(service, newest), n, Oracle.FindKeptRoom(state, service, n))
                    && Oracle.HasData(state, service, newest.Spec, newest.Slot, n))
                is { } node ? $"says '{message}', but {node.Id} has room" : "";
        if (reason is ReplicaReason.Dependency or ReplicaReason.RoomIsMade)
            return service.Spec.DependsOn.Count > 0 ? "" : $"says '{message}', but needs nobody";
        if (!newest.IsLive() && (reason == ReplicaReason.NotRestarted || newest.State() == ReplicaState.Complete))
            return service.Spec.Restart is { Condition: not RestartCondition.Any } or { MaxAttempts: > 0 } ? "" : null;
        // An update that waits for a dependency gives no reason.
        if (service.Spec.DependsOn.Count > 0 && newest.IsServing() && newest.SpecRevision != service.SpecRevision)
            return "";
        // A slot with a program that cannot run well may be in any state. Other slots keep their old version.
        return state.ReplicasOf(service.Id).Slot(newest.Slot).All
            .Where(replica => replica == newest || replica.SpecRevision == service.SpecRevision)
            .Any(replica => SimulatedProgram.KindOf(replica.Spec.Container.Image) != SimulatedProgram.Good) ? "" : null;
    }

    // A replica of an earlier version may wait to be placed again. The constraints of the service's newest spec apply
    // to it.
    private static ServiceSpec Asked(Service service, Replica replica)
    {
        var spec = replica.Spec.Clone();
        spec.Constraints.Clear();
        spec.Constraints.Add(service.Spec.Constraints);
        return spec;
    }
}
