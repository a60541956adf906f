using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The tags, manifests and users of the cluster's registry. The content of images is on the nodes.</summary>
public sealed record RegistryRecords
{
    internal static RegistryRecords None { get; } = new();

    public ImmutableSortedDictionary<string, Repository> Repositories { get; private init; } =
        ClusterState.ById<Repository>();

    public ImmutableSortedDictionary<string, RegistryUser> Users { get; init; } = ClusterState.ById<RegistryUser>();

    /// <summary>The number of manifests in all repositories.</summary>
    public int Manifests { get; private init; }

    /// <summary>The number of tags in all repositories.</summary>
    public int Tags { get; private init; }

    private ImmutableSortedDictionary<string, NodeManifests> ByNode { get; init; } =
        ClusterState.ById<NodeManifests>();

    public RegistryManifest? Find(string repository, string digest) =>
        Repositories.GetValueOrDefault(repository)?.Manifests.GetValueOrDefault(digest);

    /// <summary>Returns the manifests that a node has or shall fetch. If nothing has changed, it is the same object as
    /// before, so that callers can compare references.</summary>
    public NodeManifests On(string nodeId) => ByNode.GetValueOrDefault(nodeId, NodeManifests.None);

    /// <summary>Replaces a repository. An empty one is removed.</summary>
    internal RegistryRecords Put(Repository repository)
    {
        var known = Repositories.GetValueOrDefault(repository.Name) ?? new Repository(repository.Name);
        return this with
        {
            Repositories = repository.IsEmpty
                ? Repositories.Remove(repository.Name) : Repositories.SetItem(repository.Name, repository),
            Manifests = Manifests + repository.Manifests.Count - known.Manifests.Count,
            Tags = Tags + repository.Tags.Count - known.Tags.Count,
        };
    }

    /// <summary>Updates the list of manifests of each node after a manifest has changed. The list has all manifests
    /// that the node has or must fetch.</summary>
    /// <param name="before">The manifest before the change, or null if it is new.</param>
    /// <param name="after">The manifest after the change, or null if it is removed.</param>
    internal RegistryRecords Follow(RegistryManifest? before, RegistryManifest? after)
    {
        var (old, now) = (HoldersOf(before), HoldersOf(after));
        if (old.SetEquals(now))
            return this;
        var byNode = ByNode;
        foreach (var node in old.Except(now))
            byNode = Set(byNode, node, On(node).Remove(before!));
        foreach (var node in now.Except(old))
            byNode = Set(byNode, node, On(node).Add(after!));
        return this with { ByNode = byNode };
    }

    private static ImmutableSortedDictionary<string, NodeManifests> Set(
        ImmutableSortedDictionary<string, NodeManifests> byNode, string node, NodeManifests manifests) =>
        manifests.Repositories.Count == 0 ? byNode.Remove(node) : byNode.SetItem(node, manifests);

    private static HashSet<string> HoldersOf(RegistryManifest? manifest) =>
        manifest is null ? [] : new(manifest.NodeIds.Concat(manifest.AskedNodeIds), StringComparer.Ordinal);
}
