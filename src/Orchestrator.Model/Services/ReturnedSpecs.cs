using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Services;

/// <summary>Lists the fields that no way back takes back: the scale, the certificates and users of routes, and the
/// guards of routes.</summary>
internal static class ReturnedSpecs
{
    /// <summary>Returns the spec that a single service has after its return to an earlier one.</summary>
    /// <param name="opensRoutes">True if the user wants the routes exactly as they were.</param>
    public static ServiceSpec Of(ServiceSpec now, ServiceSpec earlier, int level, bool opensRoutes = false)
    {
        var guarded = opensRoutes || level < FormatLevel.Sixth ? earlier
            : RouteGuards.Keep(now.Http, now.Http, PortGuards.Keep(now, earlier), level);
        return HttpRoutes.KeepCertificates(now, KeepReplicas(now, guarded, level));
    }

    /// <summary>The number of replicas is no part of a version, unless the earlier one works only with its own.
    /// </summary>
    public static ServiceSpec KeepReplicas(ServiceSpec now, ServiceSpec earlier, int level)
    {
        var isFree = now is { Mode: ServiceMode.Replicated, Job: null }
            && earlier is { Mode: ServiceMode.Replicated, Job: null, Autoscale: null }
            && !earlier.HasStandby() && !SidecarLinks.OwnersOf(earlier).Any();
        return level >= FormatLevel.Fourth && isFree && now.Replicas != earlier.Replicas
            ? new ServiceSpec(earlier) { Replicas = now.Replicas } : Autoscaler.Keep(now, earlier);
    }
}
