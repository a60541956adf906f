namespace Orchestrator.Model.Specs;

/// <summary>The fields of a spec that decide where replicas run. Those of the service's current spec apply to all its
/// replicas, also to replicas of earlier versions.</summary>
internal static class PlacementRules
{
    /// <summary>Returns the replica's spec with the placement rules of the service's current version, because these
    /// apply to all its replicas.</summary>
    public static ServiceSpec For(Service service, Replica replica) =>
        replica.SpecRevision == service.SpecRevision ? service.Spec : Of(service, replica.Spec);

    /// <summary>Returns a copy of an earlier version's spec with the current placement rules.</summary>
    public static ServiceSpec Of(Service service, ServiceSpec version)
    {
        var spec = version.Clone();
        Clear(spec);
        spec.MergeFrom(Of(service.Spec));
        // The number of replicas decides whether an anonymous volume ties its slot.
        (spec.Replicas, spec.Autoscale) = (service.Spec.Replicas, service.Spec.Autoscale);
        return spec;
    }

    public static void Clear(ServiceSpec spec)
    {
        spec.Constraints.Clear();
        spec.PartnerPlatforms.Clear();
        spec.Spread.Clear();
        spec.MaxReplicasPerNode = 0;
        spec.Affinity.Clear();
        spec.AntiAffinity.Clear();
        spec.Strategy = PlacementStrategy.Spread;
        spec.Priority = 0;
        (spec.MinAvailable, spec.MinAvailablePercent, spec.Preempts) = (0, false, false);
    }

    private static ServiceSpec Of(ServiceSpec spec) => new()
    {
        Constraints = { spec.Constraints },
        PartnerPlatforms = { spec.PartnerPlatforms },
        Spread = { spec.Spread },
        MaxReplicasPerNode = spec.MaxReplicasPerNode,
        Affinity = { spec.Affinity },
        AntiAffinity = { spec.AntiAffinity },
        Strategy = spec.Strategy,
        Priority = spec.Priority,
        MinAvailable = spec.MinAvailable,
        MinAvailablePercent = spec.MinAvailablePercent,
        Preempts = spec.Preempts,
    };
}
