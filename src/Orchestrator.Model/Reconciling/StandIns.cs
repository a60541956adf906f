using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Makes a service of its own from a version that must go on for now, so that the usual rules restart and
/// move its replicas. Its rollout is complete and held, so it replaces none of another version.</summary>
internal static class StandIns
{
    public static Service Of(ClusterState state, Service service, ServiceSpec spec, ulong specRevision, int version)
    {
        var own = new ServiceSpec(spec)
        {
            Replicas = service.Spec.Replicas, MinAvailable = service.Spec.MinAvailable,
            MinAvailablePercent = service.Spec.MinAvailablePercent, Priority = service.Spec.Priority,
            Preempts = service.Spec.Preempts,
        };
        if (FormerConstraints.FindModel(state, service) is not null)
        {
            own.Constraints.Clear();
            own.Constraints.Add(service.FormerConstraints.All);
        }
        // A label that the old version needs may be gone, and its replicas must still find a place.
        else if (!FormerConstraints.AreMet(state, own.Constraints))
        {
            own.Constraints.Clear();
            own.Constraints.Add(service.Spec.Constraints);
        }
        return new Service
        {
            Id = service.Id, Stack = service.Stack, Name = service.Name, Sleep = service.Sleep, Spec = own,
            SpecRevision = specRevision, Version = version,
            Rollout = new Rollout { State = RolloutState.RolloutComplete, Held = true },
        };
    }

    public static bool IsStandIn(this Service service) =>
        service.Rollout is { State: RolloutState.RolloutComplete, Held: true };

    /// <summary>Returns the stand-in for the version of a replica. Returns null if that version lacks the
    /// isolation which the cluster's owner demands.</summary>
    public static Service? Like(ClusterState state, Service service, Replica model)
    {
        var version = service.VersionOf(model);
        var spec = version is null && model.SpecRevision != service.SpecRevision
            ? ReplicaLimits.SpecFor(state, service, model) : service.SpecOf(model);
        if (!state.Accounts.DemandsOn(service.Stack).AreMetBy(spec))
            return null;
        var standIn = Of(state, service, spec, model.SpecRevision, version?.Version ?? service.Version);
        standIn.History.Add(service.History);
        standIn.History.Add(new ServiceVersion { SpecRevision = service.SpecRevision, Spec = service.Spec });
        return standIn;
    }
}
