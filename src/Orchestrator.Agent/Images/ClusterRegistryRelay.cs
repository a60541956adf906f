using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Agent.Images;

/// <summary>Passes calls of the process that serves the registry to the servers, because it has no credentials of the
/// cluster. The login of the registry's user is part of each call. Requests to sign a certificate are not passed on,
/// because only the agent may make them.</summary>
internal sealed class ClusterRegistryRelay(ClusterRegistry.ClusterRegistryClient servers, ManifestFacts facts)
    : ClusterRegistry.ClusterRegistryBase
{
    public override Task<CheckRegistryUserResponse> CheckRegistryUser(
        CheckRegistryUserRequest request, ServerCallContext context) =>
        PassAsync(servers.CheckRegistryUserAsync(request, OptionsOf(context)));

    public override Task<ListRepositoriesResponse> ListRepositories(
        ListRepositoriesRequest request, ServerCallContext context) =>
        PassAsync(servers.ListRepositoriesAsync(request, OptionsOf(context)));

    public override Task<GetRepositoryResponse> GetRepository(
        GetRepositoryRequest request, ServerCallContext context) =>
        PassAsync(servers.GetRepositoryAsync(request, OptionsOf(context)));

    public override async Task<PutManifestResponse> PutManifest(PutManifestRequest request, ServerCallContext context)
    {
        if (request.Manifest is { } manifest)
            await facts.AddAsync(manifest, context.CancellationToken);
        return await PassAsync(servers.PutManifestAsync(request, OptionsOf(context)));
    }

    public override Task<RemoveTagResponse> RemoveTag(RemoveTagRequest request, ServerCallContext context) =>
        PassAsync(servers.RemoveTagAsync(request, OptionsOf(context)));

    public override Task<RemoveManifestResponse> RemoveManifest(
        RemoveManifestRequest request, ServerCallContext context) =>
        PassAsync(servers.RemoveManifestAsync(request, OptionsOf(context)));

    private static CallOptions OptionsOf(ServerCallContext context) =>
        new(deadline: context.Deadline, cancellationToken: context.CancellationToken);

    private static async Task<T> PassAsync<T>(AsyncUnaryCall<T> call)
    {
        try
        {
            return await call;
        }
        catch (RpcException e)
        {
            // Pass on only the status. gRPC would otherwise also copy the trailers of the server into this response.
            throw new RpcException(e.Status);
        }
    }
}
