using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Images;

/// <summary>Lists and removes images of the cluster's registry for the commands of <c>orc registry</c>.</summary>
internal sealed class RegistryImages(ReplicatedStore store, Proposals proposals)
{
    public static ListRegistryResponse List(ClusterState state, string name)
    {
        if (name.Length == 0)
            return new() { Repositories = { RepositoriesOf(state).Select(StatusOf) } };
        var repository = state.Registry.Repositories.GetValueOrDefault(name)
            ?? throw Refusals.NotFound($"repository {name}: there is none of this name in the cluster's registry; "
                + "`orc registry images` lists them");
        return new()
        {
            Repositories = { StatusOf(repository) },
            Images =
            {
                repository.Tags.Values.Select(tag => ImageOf(state, repository, repository.Manifests[tag.Digest], tag)),
                repository.Manifests.Values.Where(m => m.UnneededMs != 0)
                    .Select(m => ImageOf(state, repository, m, null)),
            },
        };
    }

    /// <summary>Returns the repositories that have images, in the order of their names.</summary>
    public static IEnumerable<Repository> RepositoriesOf(ClusterState state) =>
        state.Registry.Repositories.Values.Where(repository => !IsInternal(repository.Name));

    public async Task<RemoveFromRegistryResponse> RemoveAsync(
        RemoveFromRegistryRequest request, Caller caller, CancellationToken cancellation)
    {
        if (IsInternal(request.Repository))
            throw Refusals.Invalid($"{request.Repository} has content of services, which goes with these services");
        // A service names its image by digest, so it needs no tag.
        if (request is { Force: false } and ({ Digest.Length: > 0 } or { Tag.Length: 0 })
            && NamedImages.WhyKept(store.State, request.Repository, request.Digest) is { } kept)
            throw Refusals.Of(kept);
        var result = await proposals.ProposeAsync(OperationOf(request), "", caller.Actor, cancellation);
        return result.Refusal is null ? new() : throw Refusals.Of(result.Refusal);
    }

    private static bool IsInternal(string repository) => repository is FileBlobs.Repository or MadeImages.Repository;

    private static Operation OperationOf(RemoveFromRegistryRequest request) => request switch
    {
        { Digest.Length: > 0 } =>
            new() { RemoveManifest = new() { Repository = request.Repository, Digest = request.Digest } },
        { Tag.Length: > 0 } => new() { RemoveTag = new() { Repository = request.Repository, Name = request.Tag } },
        _ => new() { RemoveRepository = new() { Name = request.Repository } },
    };

    private static RepositoryStatus StatusOf(Repository repository) => new()
    {
        Name = repository.Name,
        Tags = repository.Tags.Count,
        Manifests = repository.Manifests.Count,
        Size = ImageSizes.Of(repository, repository.Manifests.Values),
        PushedMs = repository.Manifests.Values.Max(m => m.PushedMs),
    };

    private static RegistryImage ImageOf(
        ClusterState state, Repository repository, RegistryManifest manifest, RegistryTag? tag) => new()
        {
            Tag = tag?.Name ?? "",
            Digest = manifest.Digest,
            Size = ImageSizes.Of(repository, manifest),
            ChangedMs = tag?.ChangedMs ?? manifest.PushedMs,
            Nodes = { manifest.NodeIds.Select(id => state.Nodes[id].Hostname).Order(StringComparer.Ordinal) },
            CopiesWanted = CopyRules.Wanted(state.Cluster),
        };
}
