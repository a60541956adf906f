using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Adds to an endpoint what follows from the record of its preview.</summary>
internal static class PreviewEndpoints
{
    public static void Adapt(ClusterState state, ServiceEndpoint endpoint)
    {
        if (state.Stacks.GetValueOrDefault(endpoint.Stack)?.PreviewData is not { } data)
            return;
        if (data.PortsClosed)
            ClosePorts(endpoint);
    }

    private static void ClosePorts(ServiceEndpoint endpoint)
    {
        endpoint.InnerPorts.Add(endpoint.Ports.Select(port => new PortSpec(port) { Published = 0 }));
        endpoint.Ports.Clear();
    }
}
