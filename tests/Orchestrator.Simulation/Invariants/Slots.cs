using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>The reconciler's decision can be applied, and a second decision at the same time has nothing to do. A slot
/// has only one serving replica, except while replicas are exchanged.</summary>
internal sealed class Slots(SimulatedCluster cluster) : Invariant(cluster)
{
    private const int RoundsMax = 5;

    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        if (result.Operations.Count == 0)
        {
            Check(state);
            return;
        }
        var change = new Change { NowMs = nowMs, Operations = { result.Operations } };
        var (next, outcome) = Cluster.Rules.Apply(state, change, state.Revision + 1, state.Term, "check");
        if (outcome.Refusal is { } refusal)
            throw Violation($"what was decided on revision {state.Revision} cannot be applied to it: {refusal.Message}");
        if (new RoundLaws(state, result.Operations, next).FindBroken().FirstOrDefault() is { } broken)
            throw Violation($"after revision {state.Revision}, {broken}");
        // Replicas that wait for a rollback, an update or a preemption can go on only after that has been applied.
        var rollsBack = result.Operations.Any(o => o.SetRollout is { RollsBack: true } or { State: RolloutState.RolloutComplete } || o.SetDesired is { MakesRoomFor.Length: > 0 });
        CheckAgain(next, nowMs, rollsBack, $"what was decided on revision {state.Revision} ({Text(result.Operations)})");
        Check(next);
    }

    // Messages for users may need more rounds, because they describe the state before the decision. Rebalancing begins
    // when nothing else is to be done.
    private void CheckAgain(ClusterState next, long nowMs, bool rollsBack, string decided)
    {
        for (var round = 2; Cluster.Rules.Reconcile(next, nowMs, (ulong)round).Operations is { Count: > 0 } again; round++)
        {
            if (round > RoundsMax || (!rollsBack && !again.All(o => IsWords(next, o)) && !again.Any(o => o.YieldReplica is { Stays: false })))
                throw Violation($"{decided} leaves in round {round} at the same time: {Text(again)}");
            var change = new Change { NowMs = nowMs, Operations = { again } };
            (next, _) = Cluster.Rules.Apply(next, change, next.Revision + 1, next.Term, "check");
        }
    }

    private static bool IsWords(ClusterState state, Operation operation) =>
        operation.SetMessage is not null
        || (operation.SetRollout is { RollsBack: false } set && state.Services[set.ServiceId].Rollout.State == set.State);

    // A global job has no slot for a node that is down, but its only attempt there waits.
    private static bool Waits(ClusterState state, List<Replica> up) =>
        up is [{ OneAttempt: true } only] && state.Nodes.GetValueOrDefault(only.NodeId)?.Status == NodeStatus.NodeDown;

    // A service that an apply removes serves on until the others are updated. It gets no new replica in that time.
    private static bool IsHandingOver(Service service, List<Replica> up) =>
        service.Handover is { } handover && up.TrueForAll(replica => replica.CreatedRevision < handover.Revision);

    private void Check(ClusterState state)
    {
        foreach (var service in state.Services.Values)
        {
            var asked = AskedSlots.Of(state, service);
            foreach (var (number, slot) in state.ReplicasOf(service.Id).Slots)
            {
                var up = slot.All.Where(r => r.IsLive() && r.Desired == DesiredState.DesiredRunning).ToList();
                if (up.Count > 0 && !IsHandingOver(service, up) && (service.Removing
                    || (!asked.Contains(number) && !IsOtherMode(service) && !Waits(state, up)
                        && !(service.Spec.Mode == ServiceMode.Global && Oracle.IsBlocked(state, service)))))
                    throw Violation($"{service.Id}.{number} is wanted, asked are {asked.Count}{(service.Removing ? ", it is being removed" : "")}");
                // Each version may move while a successor is stuck.
                var isMoving = up.Exists(r => r.IsPlaced() && IsLeaving(state, service, r));
                if (up.Count > 4 || (service.Rollout?.WithoutTraffic.Count is null or 0
                    && up.CountBy(r => r.SpecRevision).Any(version => version.Value > 2))
                    || up.Where(r => r.IsServing() && !IsLeaving(state, service, r) && !IsUnconfirmed(state, r, up))
                        .CountBy(r => (KeepsOld(service) || isMoving ? r.SpecRevision : 0, LimitsOf(service, r)))
                        .Any(c => c.Value > 1))
                    throw Violation($"{service.Id}.{number} has {up.Count} replicas, {up.Count(r => r.IsServing())} serve: {string.Join(' ', up.Select(r => r.Id))}");
            }
        }
    }

    // The leader cannot tell whether a replica on a silent node still serves. So the slot also keeps its replica of
    // another version.
    private static bool IsUnconfirmed(ClusterState state, Replica replica, List<Replica> up) =>
        state.Nodes.GetValueOrDefault(replica.NodeId).IsSilent()
        && up.Exists(other => other.SpecRevision != replica.SpecRevision);

    // If the two versions of a blue-green rollout have different modes, the old one has the slots of its own mode.
    private static bool IsOtherMode(Service service) => service.HasNoTraffic()
        && service.VersionWithTraffic()?.Spec.Mode != service.Spec.Mode;

    // A replica that must leave its node serves until its successor on another node has proved itself.
    private static bool IsLeaving(ClusterState state, Service service, Replica replica) =>
        replica.Rebalancing || state.Nodes.GetValueOrDefault(replica.NodeId)
            is not { } node || node.IsDraining() || !Oracle.Allows(service.Spec, node)
        || !Oracle.Allows(service.SpecOf(replica), node)
        || (service.Spec.Mode == ServiceMode.Global && AskedSlots.SlotOf(node) != replica.Slot);

    // With start-first, the old replica serves until the new one has proved itself. A stop-first rollback may find such
    // a pair, and blue-green rollouts have both on purpose.
    private static bool KeepsOld(Service service) =>
        service.Rollout?.WithoutTraffic.Count > 0 || service.History.Select(v => v.Spec).Append(service.Spec)
            .Any(s => s.Update?.Order == RolloutOrder.StartFirst);

    // A replica also serves beside its successor with other limits, if its policy asks for updates without a gap.
    private static (Isolation, EgressList?, EgressList?) LimitsOf(Service service, Replica replica) =>
        KeepsOld(service) || service.Spec.Update?.BlueGreen == true || replica.Spec.Update?.BlueGreen == true
            ? (replica.Spec.Container.Isolation, replica.Spec.Egress, replica.Spec.DemandedEgress) : default;

    private static string Text(IEnumerable<Operation> operations) => string.Join("; ", operations.Select(ChangeText.Of));
}
