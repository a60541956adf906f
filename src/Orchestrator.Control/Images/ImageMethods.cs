using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Images;

/// <summary>The methods and the loop for the cluster's registry, and for images that nodes share.</summary>
internal static class ImageMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, FetchedDocuments fetched)
    {
        var images = new RegistryImages(parts.Store, parts.Proposals);
        api.Read<ListRegistryRequest, ListRegistryResponse>(
            "Api/ListRegistry", (state, request) => RegistryImages.List(state, request.Repository));
        api.Unary<RemoveFromRegistryRequest, RemoveFromRegistryResponse>("Api/RemoveFromRegistry", images.RemoveAsync);
        BindUsers(api, new RegistryAccounts(parts.Store, parts.Proposals));
        new RegistryEndpoint(parts.Store, parts.Proposals, parts.Time).Bind(api);
        new SharingEndpoint(parts.Leader, parts.Store, fetched).Bind(api);
    }

    public static void Lead(LeaderWork work) =>
        work.AddLoop(
            "registry", new RegistryLoop(work.Store, work.Proposals, work.Sessions.Images, work.Clock).RunAsync);

    private static void BindUsers(MethodBinder api, RegistryAccounts users)
    {
        api.Read<ListRegistryUsersRequest, ListRegistryUsersResponse>(
            "Api/ListRegistryUsers", (state, _) => RegistryAccounts.List(state));
        api.Unary<AddRegistryUserRequest, AddRegistryUserResponse>("Api/AddRegistryUser", users.AddAsync);
        api.Unary<DeleteRegistryUserRequest, DeleteRegistryUserResponse>(
            "Api/DeleteRegistryUser", (request, caller, stop) => users.RemoveAsync(request.Name, caller, stop));
    }
}
