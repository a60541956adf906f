namespace Orchestrator.Model.State;

/// <summary>A new constraint that no node meets stops nothing. The service goes on under its former constraints.
/// </summary>
internal static class FormerConstraints
{
    /// <summary>Returns the constraints that a service must remember when it gets this spec.</summary>
    public static ConstraintList? After(Draft draft, Service known, ServiceSpec next)
    {
        bool IsMet(ServiceSpec spec) => draft.Nodes.Any(node => NodeRules.Meets(spec.Constraints, node, draft.Cluster));
        // The log of format level 7 has global services that were stopped in this way.
        var stops = draft.Level == FormatLevel.Seventh && next.Mode == ServiceMode.Global
            && known.Spec.Mode == ServiceMode.Global;
        if (draft.Level < FormatLevel.Sixth || stops || IsMet(next))
            return null;
        return IsMet(known.Spec) ? new ConstraintList { All = { known.Spec.Constraints } } : known.FormerConstraints;
    }

    /// <summary>Returns the replica whose version goes on meanwhile, or null in the usual case.</summary>
    public static Replica? FindModel(ClusterState state, Service service)
    {
        if (service is not { FormerConstraints.All: var former, Removing: false, Stopped: false, Spec.Job: null }
            || AreMet(state, service.Spec.Constraints) || !AreMet(state, former))
            return null;
        return state.ReplicasOf(service.Id).All
            .Where(replica => replica.RunningMs > 0 && replica.Spec.Mode == service.Spec.Mode)
            .Where(replica => !service.HasNoTraffic(replica.SpecRevision))
            .MaxBy(replica => (replica.IsLive(), service.VersionOf(replica).HasWorked(), replica.CreatedRevision));
    }

    public static bool AreMet(ClusterState state, IEnumerable<string> constraints) =>
        state.Nodes.Values.Any(node => NodeRules.Meets(constraints, node, state.Cluster));

    public static string Describe(ServiceSpec spec) =>
        $"no node meets the constraints [{string.Join(", ", spec.Constraints)}], so the replicas stay as they are";
}
