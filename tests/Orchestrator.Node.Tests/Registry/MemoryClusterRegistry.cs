using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Tests.Registry;

/// <summary>Stands for the servers of a cluster. It has tags, manifests and users in memory.</summary>
internal sealed class MemoryClusterRegistry : ClusterRegistry.ClusterRegistryBase
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, GetRepositoryResponse> _repositories = new(StringComparer.Ordinal);

    public Dictionary<string, (string Password, RegistryRight Right)> Users { get; } = new()
    {
        ["ann"] = ("secret", RegistryRight.Push), ["bob"] = ("b0b", RegistryRight.Pull),
    };

    /// <summary>If set, each call fails with it.</summary>
    public Status? Failure { get; set; }

    /// <summary>The number of checked logins.</summary>
    public int Logins { get; private set; }

    /// <summary>Signs certificate requests.</summary>
    public Func<byte[], SignRegistryCertificateResponse> Sign { get; set; } = _ => new();

    public IReadOnlyList<KeptManifest> Manifests
    {
        get
        {
            lock (_lock)
                return [.. _repositories.Values.SelectMany(r => r.Manifests).Select(m => new KeptManifest
                {
                    Digest = m.Digest, Size = m.Size, MediaType = m.MediaType, References = { m.References },
                })];
        }
    }

    public override Task<CheckRegistryUserResponse> CheckRegistryUser(
        CheckRegistryUserRequest request, ServerCallContext context)
    {
        Fail();
        Logins++;
        var right = RightOf(request.User);
        return Task.FromResult(new CheckRegistryUserResponse { HasUsers = Users.Count > 0, Right = right });
    }

    public override Task<ListRepositoriesResponse> ListRepositories(
        ListRepositoriesRequest request, ServerCallContext context) => WithAsync(request.User, RegistryRight.Pull, () =>
        new ListRepositoriesResponse
        {
            Names =
            {
                _repositories.Where(r => r.Value.Manifests.Count > 0).Select(r => r.Key)
                    .Where(n => string.CompareOrdinal(n, request.After) > 0).Take(request.Limit),
            },
        });

    public override Task<GetRepositoryResponse> GetRepository(
        GetRepositoryRequest request, ServerCallContext context) =>
        WithAsync(request.User, RegistryRight.Pull, () =>
            !_repositories.TryGetValue(request.Name, out var found) ? new GetRepositoryResponse()
            : found.Revision == request.KnownRevision ? new() { Revision = found.Revision, Unchanged = true }
            : found.Clone());

    public override Task<PutManifestResponse> PutManifest(PutManifestRequest request, ServerCallContext context) =>
        WithAsync(request.User, RegistryRight.Push, () =>
        {
            var manifest = request.Manifest;
            var repository = _repositories.GetValueOrDefault(manifest.Repository) ?? new GetRepositoryResponse();
            var known = repository.Manifests.Select(m => m.Digest).ToHashSet();
            if (manifest.MediaType.Contains("index") && manifest.References.Any(r => !known.Contains(r.Digest)))
                return new() { Missing = { manifest.References.Select(r => r.Digest).Where(d => !known.Contains(d)) } };
            if (known.Add(manifest.Digest))
                repository.Manifests.Add(manifest);
            foreach (var tag in request.Tags)
            {
                Remove(repository, tag);
                repository.Tags.Add(new RegistryTag { Name = tag, Digest = manifest.Digest });
            }
            repository.Revision++;
            _repositories[manifest.Repository] = repository;
            return new PutManifestResponse();
        });

    public override Task<RemoveTagResponse> RemoveTag(RemoveTagRequest request, ServerCallContext context) =>
        WithAsync(request.User, RegistryRight.Push, () =>
        {
            var repository = _repositories[request.Repository];
            repository.Revision++;
            return new RemoveTagResponse { Removed = Remove(repository, request.Name) };
        });

    public override Task<RemoveManifestResponse> RemoveManifest(
        RemoveManifestRequest request, ServerCallContext context) => WithAsync(request.User, RegistryRight.Push, () =>
    {
        var repository = _repositories[request.Repository];
        var index = repository.Manifests.FirstOrDefault(m => m.References.Any(r => r.Digest == request.Digest));
        if (index is not null)
            return new() { NeededBy = index.Digest };
        repository.Revision++;
        foreach (var tag in repository.Tags.Where(t => t.Digest == request.Digest).ToList())
            repository.Tags.Remove(tag);
        return new RemoveManifestResponse
        {
            Removed = repository.Manifests.Remove(repository.Manifests.Single(m => m.Digest == request.Digest)),
        };
    });

    public override Task<SignRegistryCertificateResponse> SignRegistryCertificate(
        SignRegistryCertificateRequest request, ServerCallContext context)
    {
        Fail();
        return Task.FromResult(Sign(request.SigningRequest.ToByteArray()));
    }

    private static bool Remove(GetRepositoryResponse repository, string tag) =>
        repository.Tags.FirstOrDefault(t => t.Name == tag) is { } known && repository.Tags.Remove(known);

    private RegistryRight RightOf(RegistryIdentity? user) =>
        user is not null && Users.TryGetValue(user.Name, out var known) && known.Password == user.Password
            ? known.Right : RegistryRight.None;

    private Task<T> WithAsync<T>(RegistryIdentity? user, RegistryRight needed, Func<T> answer)
    {
        Fail();
        if (RightOf(user) is var right && right == RegistryRight.None)
            throw new RpcException(new Status(StatusCode.Unauthenticated, "wrong password"));
        if (right < needed)
            throw new RpcException(new Status(StatusCode.PermissionDenied, "the user may only pull"));
        lock (_lock)
            return Task.FromResult(answer());
    }

    private void Fail()
    {
        if (Failure is { } failure)
            throw new RpcException(failure);
    }
}
