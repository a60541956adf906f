using Orchestrator.Control.Calls;
using Orchestrator.Control.Doctor;
using Orchestrator.Control.Images;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Networks;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.Web;
using Orchestrator.Model;

namespace Orchestrator.Control.Hosting;

/// <summary>The methods for the cluster itself, its nodes, its networks and its registry.</summary>
internal static class ClusterMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, ClusterInfo info, Examination examination)
    {
        var web = new WebSwitch(parts.Store, parts.Proposals, parts.Identity, parts.Key);
        api.Unary<GetClusterInfoRequest, GetClusterInfoResponse>("Api/GetClusterInfo", info.AnswerAsync);
        api.Unary<UpdateClusterRequest, UpdateClusterResponse>("Api/UpdateCluster", info.UpdateAsync);
        api.Unary<ExamineRequest, ExamineResponse>("Api/Examine", (_, _, stop) => examination.RunAsync(stop));
        api.Unary<Nothing, WebStatus>("Api/GetWeb", (_, _, stop) => web.DescribeAsync(stop));
        api.Unary<WebListener, WebStatus>("Api/SetWeb", web.SetAsync);
        BindNodes(api, new(parts.Store, parts.Proposals, parts.Leader));
        BindNetworks(api, new(parts.Store, parts.Proposals, parts.Leader));
        BindRegistry(api, new(parts.Store, parts.Proposals), new(parts.Store, parts.Proposals));
    }

    private static void BindNodes(MethodBinder api, NodeCalls nodes)
    {
        api.Read<ListNodesRequest, ListNodesResponse>("Api/ListNodes", (state, _) => nodes.List(state));
        api.Unary<UpdateNodeRequest, UpdateNodeResponse>("Api/UpdateNode", nodes.UpdateAsync);
        api.Unary<RemoveNodeRequest, RemoveNodeResponse>("Api/RemoveNode", nodes.RemoveAsync);
    }

    private static void BindNetworks(MethodBinder api, NetworkCalls networks)
    {
        api.Read<ListNetworksRequest, ListNetworksResponse>(
            "Api/ListNetworks", (state, request) => networks.List(state, request.Name));
        api.Unary<CreateNetworkRequest, CreateNetworkResponse>("Api/CreateNetwork", networks.CreateAsync);
        api.Unary<RemoveNetworkRequest, RemoveNetworkResponse>("Api/RemoveNetwork", networks.RemoveAsync);
    }

    private static void BindRegistry(MethodBinder api, RegistryImages images, RegistryAccounts users)
    {
        api.Read<ListRegistryRequest, ListRegistryResponse>(
            "Api/ListRegistry", (state, request) => RegistryImages.List(state, request.Repository));
        api.Unary<RemoveFromRegistryRequest, RemoveFromRegistryResponse>("Api/RemoveFromRegistry", images.RemoveAsync);
        api.Read<ListRegistryUsersRequest, ListRegistryUsersResponse>(
            "Api/ListRegistryUsers", (state, _) => RegistryAccounts.List(state));
        api.Unary<AddRegistryUserRequest, AddRegistryUserResponse>("Api/AddRegistryUser", users.AddAsync);
        api.Unary<DeleteRegistryUserRequest, DeleteRegistryUserResponse>(
            "Api/DeleteRegistryUser", (request, caller, stop) => users.RemoveAsync(request.Name, caller, stop));
    }
}
