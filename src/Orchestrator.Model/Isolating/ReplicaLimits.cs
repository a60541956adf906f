using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Isolating;

/// <summary>Compares the limits of replicas, which are their level and their egress lists, with those of their
/// version. A version keeps its number when these change.</summary>
public static class ReplicaLimits
{
    /// <summary>Returns the spec with which a replica of the same version would start now.</summary>
    public static ServiceSpec SpecFor(ClusterState state, Service service, Replica replica) =>
        WithLimits(replica.Spec, VersionOf(state.Accounts, service, replica));

    public static bool AreOld(ClusterState state, Service service, Replica replica) =>
        !replica.Spec.HasLimitsOf(VersionOf(state.Accounts, service, replica));

    /// <summary>Returns the replicas that the cluster will replace because of their limits.</summary>
    public static IEnumerable<Replica> ToReplace(ClusterState state, Service service) => RunsToItsEnd(state, service)
        ? [] : state.ReplicasOf(service.Id).All.Where(replica => replica.IsLive() && AreOld(state, service, replica));

    /// <summary>A job, a step or a run may be half done, so new limits count only for its next attempt.</summary>
    public static bool RunsToItsEnd(ClusterState state, Service service) =>
        service.Run is not null || service.Spec.Job is not null || (service.Spec.IsJob()
            && state.Stacks.GetValueOrDefault(service.Stack)?.Spec.Services.Any(service.IsStepOf) == true);

    /// <summary>Returns whether a running replica can get the lists of this spec without a new start.</summary>
    internal static bool TakesLists(Replica replica, ServiceSpec spec, Node? node) =>
        replica.Spec.HasEgressList() && spec.HasEgressList() && node?.Description?.ChangesEgress == true;

    /// <summary>Gives the replicas of a service all limits that they can take as they are.</summary>
    internal static void Follow(Draft draft, Service service)
    {
        foreach (var replica in draft.ReplicasOf(service.Id).All.Where(replica => replica.IsLive()).ToList())
        {
            var wanted = VersionOf(draft.Accounts, service, replica);
            var spec = !replica.IsPlaced() ? WithLimits(replica.Spec, wanted)
                : TakesLists(replica, wanted, draft.Node(replica.NodeId)) ? WithLists(replica.Spec, wanted)
                : replica.Spec;
            if (spec.HasLimitsOf(replica.Spec))
                continue;
            var next = replica.Copy();
            next.Spec = spec;
            // The chosen node has prepared another level, and may not offer this one.
            if (replica.IsPreparing())
                next.Preparation = new Preparation { Revision = draft.Revision };
            draft.Put(next);
        }
    }

    private static ServiceSpec VersionOf(AccountRecords accounts, Service service, Replica replica) =>
        replica.SpecRevision == service.SpecRevision ? service.Spec
            : service.History.LastOrDefault(version => version.SpecRevision == replica.SpecRevision)?.Spec
                ?? accounts.DemandsOn(service.Stack).RaiseIfPossible(replica.Spec);

    private static ServiceSpec WithLimits(ServiceSpec spec, ServiceSpec from)
    {
        if (spec.HasLimitsOf(from))
            return spec;
        var next = WithLists(spec, from);
        (next.Container.Isolation, next.Raised) = (from.IsolationLevel(), from.Raised);
        return next;
    }

    private static ServiceSpec WithLists(ServiceSpec spec, ServiceSpec from) =>
        new ServiceSpec(spec) { Egress = from.Egress, DemandedEgress = from.DemandedEgress };
}
