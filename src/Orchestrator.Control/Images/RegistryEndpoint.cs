using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Images;

/// <summary>
/// The gRPC service for agents, which serve the cluster's registry to its clients. Agents pass on the login of each
/// client, and the rights of that user decide whether a call is allowed.
/// </summary>
internal sealed class RegistryEndpoint(ReplicatedStore store, Proposals proposals, TimeProvider time)
{
    private const int NamesMost = 1000;

    private readonly CopyWait _copies = new(store, time);

    public void Bind(MethodBinder api)
    {
        api.Unary<CheckRegistryUserRequest, CheckRegistryUserResponse>(
            "ClusterRegistry/CheckRegistryUser", CheckRegistryUserAsync);
        api.Unary<ListRepositoriesRequest, ListRepositoriesResponse>(
            "ClusterRegistry/ListRepositories", ListRepositoriesAsync);
        api.Unary<GetRepositoryRequest, GetRepositoryResponse>("ClusterRegistry/GetRepository", GetRepositoryAsync);
        api.Unary<PutManifestRequest, PutManifestResponse>("ClusterRegistry/PutManifest", PutManifestAsync);
        api.Unary<RemoveTagRequest, RemoveTagResponse>("ClusterRegistry/RemoveTag", RemoveTagAsync);
        api.Unary<RemoveManifestRequest, RemoveManifestResponse>("ClusterRegistry/RemoveManifest", RemoveManifestAsync);
        api.Unary<SignRegistryCertificateRequest, SignRegistryCertificateResponse>(
            "ClusterRegistry/SignRegistryCertificate", SignRegistryCertificateAsync);
    }

    private async Task<CheckRegistryUserResponse> CheckRegistryUserAsync(
        CheckRegistryUserRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context);
        return new()
        {
            Right = RegistryAccess.RightOf(state, request.User, proposals.NowMs),
            HasUsers = !state.Registry.Users.IsEmpty,
        };
    }

    private async Task<ListRepositoriesResponse> ListRepositoriesAsync(
        ListRepositoriesRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context, request.User, RegistryRight.Pull);
        var limit = request.Limit is > 0 and <= NamesMost ? request.Limit : NamesMost;
        var after = RegistryImages.RepositoriesOf(state).Select(repository => repository.Name)
            .SkipWhile(name => string.CompareOrdinal(name, request.After) <= 0 && request.After.Length > 0);
        return new() { Names = { after.Take(limit) } };
    }

    private async Task<GetRepositoryResponse> GetRepositoryAsync(
        GetRepositoryRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context, request.User, RegistryRight.Pull);
        if (state.Registry.Repositories.GetValueOrDefault(request.Name) is not { } repository)
            return new();
        return repository.Revision == request.KnownRevision
            ? new() { Revision = repository.Revision, Unchanged = true }
            : new()
            {
                Revision = repository.Revision,
                Manifests = { repository.Manifests.Values },
                Tags = { repository.Tags.Values },
            };
    }

    private async Task<PutManifestResponse> PutManifestAsync(PutManifestRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context, request.User, RegistryRight.Push);
        if (request.Manifest is not { } manifest)
            throw Refusals.Invalid("the request has no manifest");
        if (MissingIn(state, manifest) is { Count: > 0 } missing)
            return new() { Missing = { missing } };
        var put = new PutManifest { Manifest = manifest, Tags = { request.Tags }, NodeId = Caller.Of(context).Id };
        if (await ProposeAsync(new() { PutManifest = put }, context) is not { } refusal)
        {
            await _copies.WaitAsync(manifest.Repository, manifest.Digest, context.CancellationToken);
            return new();
        }
        // Another user may have removed a manifest after the check above, although the pushed manifest refers to it.
        // Then tell the client which one is missing.
        return MissingIn(store.State, manifest) is { Count: > 0 } removed
            ? new() { Missing = { removed } } : throw Refusals.Of(refusal);
    }

    private async Task<RemoveTagResponse> RemoveTagAsync(RemoveTagRequest request, ServerCallContext context)
    {
        await StateAsync(context, request.User, RegistryRight.Push);
        var remove = new RemoveTag { Repository = request.Repository, Name = request.Name };
        var refusal = await ProposeAsync(new() { RemoveTag = remove }, context);
        return refusal is null or { Kind: RefusalKind.NotFound }
            ? new() { Removed = refusal is null } : throw Refusals.Of(refusal);
    }

    private async Task<RemoveManifestResponse> RemoveManifestAsync(
        RemoveManifestRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context, request.User, RegistryRight.Push);
        if (NamedImages.WhyKept(state, request.Repository, request.Digest) is { } kept)
            throw new RpcException(new(StatusCode.PermissionDenied, kept.Message));
        var remove = new RemoveManifest { Repository = request.Repository, Digest = request.Digest };
        var refusal = await ProposeAsync(new() { RemoveManifest = remove }, context);
        if (refusal is null or { Kind: RefusalKind.NotFound })
            return new() { Removed = refusal is null };
        var repository = store.State.Registry.Repositories.GetValueOrDefault(request.Repository);
        return repository?.Containing.Of(request.Digest) is [var index, ..]
            ? new() { NeededBy = index } : throw Refusals.Of(refusal);
    }

    private async Task<SignRegistryCertificateResponse> SignRegistryCertificateAsync(
        SignRegistryCertificateRequest request, ServerCallContext context)
    {
        var state = await StateAsync(context);
        var cluster = state.Cluster ?? throw Refusals.Unavailable("this server is still joining the cluster");
        var id = Caller.Of(context).Id;
        var node = state.Nodes.GetValueOrDefault(id)
            ?? throw Refusals.Precondition($"node {id} is not in the cluster; its agent must register first");
        var certificate = CertificateAuthority.Of(cluster, Role.Server)
            .SignServing(request.SigningRequest.ToByteArray(), ServedHosts.Of(state, node), time.GetUtcNow())
            ?? throw Refusals.Invalid(
                "the certificate request is malformed: expected PKCS#10 in DER, signed by its own key");
        return new() { Certificate = certificate, Authority = cluster.CaCertificatePem };
    }

    private static IReadOnlyList<string> MissingIn(ClusterState state, RegistryManifest manifest) =>
        [.. ManifestKinds.MissingIn(state.Registry.Repositories.GetValueOrDefault(manifest.Repository), manifest)];

    private async Task<Refusal?> ProposeAsync(Operation operation, ServerCallContext context) =>
        (await proposals.ProposeAsync(operation, "", Caller.Of(context).Actor, context.CancellationToken)).Refusal;

    /// <exception cref="RpcException">The user does not have the right.</exception>
    private async Task<ClusterState> StateAsync(ServerCallContext context, RegistryIdentity? user, RegistryRight needed)
    {
        var state = await StateAsync(context);
        RegistryAccess.Demand(state, user, needed, proposals.NowMs);
        return state;
    }

    private async Task<ClusterState> StateAsync(ServerCallContext context)
    {
        await store.ReadBarrierAsync(context.CancellationToken);
        return store.State;
    }
}
