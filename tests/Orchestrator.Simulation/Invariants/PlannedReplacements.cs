using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A change outdates only the replicas that its plan has named, and the cluster replaces no others. A demand
/// leaves each rollout as it is, and reaches all replicas in the end.</summary>
internal sealed class PlannedReplacements(SimulatedCluster cluster) : Invariant(cluster)
{
    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (!Cluster.ChangesStacks || entry.Result.Refusal is not null || entry.Result.Revision != entry.Revision
            || FindNamed(before, entry.Change) is not { } named)
            return;
        foreach (var service in entry.State.Services.Values.Where(each => each is { Removing: false, Run: null }))
            if (before.Services.GetValueOrDefault(service.Id) is { Removing: false } old)
                Check(before, entry, old, service, named);
    }

    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        if (!Cluster.ChangesStacks || result.Operations.Any(operation => operation.SetRollout?.RollsBack == true))
            return;
        foreach (var stop in result.Operations.Select(operation => operation.SetDesired).OfType<SetDesired>())
            if (stop.MakesRoomFor.Length == 0 && state.Replicas[stop.ReplicaId] is var replica
                && replica.IsServing() && MayStay(state, replica))
                throw Violation($"{replica.Id} of {replica.ServiceId} is stopped, although no change has named it");
    }

    public override IEnumerable<string> Unsettled() =>
        from service in Cluster.ChangesStacks ? Cluster.Log.Newest.Services.Values : []
        let live = Cluster.Log.Newest.ReplicasOf(service.Id).All.Where(replica => replica.IsLive()).ToList()
        where service.Run is null && !service.Spec.IsJob() && !service.IsUnderWay()
        where live.Count == AskedSlots.Of(Cluster.Log.Newest, service).Count && live.TrueForAll(IsWell)
        from replica in live
        where !Cluster.Log.Newest.Accounts.DemandsOn(service.Stack).AreMetBy(replica.Spec)
        select $"{replica.Id} of {service.Id} has less isolation than demanded";

    private static bool IsWell(Replica replica) => replica.IsServing() && replica.WhyWaiting() == ReplicaReason.None
        && SimulatedProgram.KindOf(replica.Spec.Container.Image) == SimulatedProgram.Good;

    // The plan is that of the real state machine, as a user would have seen it before the change.
    private static HashSet<string>? FindNamed(ClusterState before, Change change) => change.Operations switch
    {
        [{ PutStack.Spec: { } spec }] =>
        [
            .. StackPlan.Compute(before, spec).Where(action => action is { Kind: "service", Verb: PlannedVerb.Replace })
                .Select(action => ServiceIds.Of(spec.Name, action.Name)),
        ],
        [{ ChangeAccounts.UpdatePolicy: { } demand }] =>
        [
            .. new DemandPlan(before, before.Apply(change, before.Revision + 1, before.Term).State, demand.Stack)
                .Describe().Replacing,
        ],
        [{ UpdateImage: { } update }] => [update.ServiceId, .. update.Together.Select(peer => peer.ServiceId)],
        _ => null,
    };

    private void Check(ClusterState before, LogEntry entry, Service old, Service service, HashSet<string> named)
    {
        var (after, operation) = (entry.State, entry.Change.Operations[0]);
        if (operation.ChangeAccounts is not null
            && (old.Version != service.Version || !old.Rollout.Equals(service.Rollout)))
            throw Violation($"the demand of revision {entry.Revision} has changed the rollout of {service.Id}");
        if (named.Contains(service.Id))
            return;
        if (after.ReplicasOf(service.Id).All.FirstOrDefault(replica => replica.IsLive() && replica.IsPlaced()
            && IsOutdated(after, replica) && !IsOutdated(before, before.Replicas[replica.Id])) is { } doomed)
            throw Violation($"revision {entry.Revision} replaces {doomed.Id} of {service.Id}, which its plan omits");
        if (operation.PutStack is not null && service.Spec.DependsOn.Any(needed => needed.Restart
            && after.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, needed.Service))
                is { History.Count: > 0 } updated && updated.SpecRevision == entry.Revision
            && before.Services.GetValueOrDefault(updated.Id) is { Removing: false }))
            throw Violation($"revision {entry.Revision} makes {service.Id} restart, which its plan omits");
    }

    private static bool IsOutdated(ClusterState state, Replica replica)
    {
        var service = state.Services[replica.ServiceId];
        var (own, wanted) = (replica.Spec, service.Spec);
        return replica.SpecRevision != service.SpecRevision || (!ReplicaLimits.RunsToItsEnd(state, service)
            && !(own.Container.Isolation, own.Egress, own.DemandedEgress)
                .Equals((wanted.Container.Isolation, wanted.Egress, wanted.DemandedEgress)));
    }

    private static bool MayStay(ClusterState state, Replica replica)
    {
        var service = state.Services[replica.ServiceId];
        var node = state.Nodes.GetValueOrDefault(replica.NodeId);
        return service is { Removing: false, Stopped: false, Run: null, Spec.Mode: ServiceMode.Replicated }
            && !service.IsAsleep() && !IsOutdated(state, replica) && !replica.Rebalancing
            && AskedSlots.Of(state, service).Contains(replica.Slot)
            && node is { Status: NodeStatus.NodeReady } && !node.IsDraining()
            && Oracle.Allows(service.Spec, node)
            && !state.ReplicasOf(service.Id).Slot(replica.Slot).All.Any(other => other != replica && other.IsServing());
    }
}
