using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Networks;

/// <summary>The methods for networks.</summary>
internal static class NetworkMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var networks = new NetworkCalls(parts.Store, parts.Proposals, parts.Leader);
        api.Read<ListNetworksRequest, ListNetworksResponse>(
            "Api/ListNetworks", (state, request) => networks.List(state, request.Name));
        api.Unary<CreateNetworkRequest, CreateNetworkResponse>("Api/CreateNetwork", networks.CreateAsync);
        api.Unary<RemoveNetworkRequest, RemoveNetworkResponse>("Api/RemoveNetwork", networks.RemoveAsync);
    }
}
