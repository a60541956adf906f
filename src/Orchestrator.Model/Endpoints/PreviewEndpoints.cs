using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Adds to an endpoint what follows from the record of its preview, or from a drill.</summary>
internal static class PreviewEndpoints
{
    public static void Adapt(ClusterState state, ServiceEndpoint endpoint, ServiceSpec spec)
    {
        var data = state.Stacks.GetValueOrDefault(endpoint.Stack)?.PreviewData;
        if (data?.PortsClosed == true || state.DrillClosesPorts(endpoint.Stack))
            ClosePorts(endpoint);
        if (data is null)
            return;
        // The preview of an earlier release has no record of its hosts, but has its routes in the parent's order.
        var parent = state.Services.GetValueOrDefault(ServiceIds.Of(PreviewNames.RootOf(endpoint.Stack), spec.Name));
        foreach (var (index, route) in spec.Http.Index())
            endpoint.ParentHosts[route.Host] = data.ParentHosts.GetValueOrDefault(route.Host)
                ?? (parent?.Spec.Http.ElementAtOrDefault(index) ?? route).Host;
    }

    private static void ClosePorts(ServiceEndpoint endpoint)
    {
        endpoint.InnerPorts.Add(endpoint.Ports.Select(port => new PortSpec(port) { Published = 0 }));
        endpoint.Ports.Clear();
    }
}
