using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class NewestPortForAll : Rules
{
    public override ServiceEndpoint? Endpoint(ClusterState state, Service service)
    {
        var endpoint = base.Endpoint(state, service)?.Clone();
        endpoint?.Ports[0].Target = service.Spec.Ports[0].Target;
        return endpoint;
    }
}
