using Orchestrator.Model.Images;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>The content of the cluster's registry as data for backups: built and pushed images, and the large files of
/// projects.</summary>
public static class RegistryData
{
    public static IEnumerable<RegistryManifest> All(ClusterState state) =>
        state.Registry.Repositories.Values.SelectMany(repository => repository.Manifests.Values);

    /// <summary>Returns the manifest itself and the content that a node must have with it.</summary>
    public static IEnumerable<RegistryContent> BlobsOf(RegistryManifest manifest) => manifest.References
        .Where(blob => !blob.Optional).Append(new RegistryContent { Digest = manifest.Digest, Size = manifest.Size });

    public static IEnumerable<Node> HoldersOf(ClusterState state, RegistryManifest manifest) =>
        manifest.NodeIds.Select(state.Nodes.GetValueOrDefault).OfType<Node>()
            .Where(node => node.Status == NodeStatus.NodeReady);

    /// <summary>Returns the manifests that the services of a stack need, also for a rollback.</summary>
    public static IEnumerable<RegistryManifest> NeededBy(ClusterState state, string stack)
    {
        var images = state.Services.Values.Where(s => s.Stack == stack).SelectMany(NamedImages.Of).ToHashSet();
        var parts = All(state).Where(each => images.Contains(each.Digest)).SelectMany(each => each.References);
        images.UnionWith([.. parts.Select(part => part.Digest)]);
        return All(state).Where(each => images.Contains(each.Digest) || FilesIn(state, each)?.Stack == stack);
    }

    public static bool IsInUse(ClusterState state, RegistryManifest manifest) => state.Services.Values.Any(service =>
        service.Spec.Container?.ImageDigest == manifest.Digest
        || SentMounts.Of(service.Spec).Any(files => files.Version == FileBlobs.VersionIn(manifest)));

    /// <summary>Returns a text such as "the image of shop/web".</summary>
    public static string Describe(ClusterState state, RegistryManifest manifest)
    {
        if (manifest.Repository == FileBlobs.Repository)
            return FilesIn(state, manifest) is { } files
                ? $"the project path {files.Name} of stack {files.Stack}" : "an earlier version of a project path";
        if (state.Services.Values.FirstOrDefault(s => s.Spec.Container?.ImageDigest == manifest.Digest) is { } user)
            return $"the image of {user.Id}";
        return manifest.Repository == MadeImages.Repository
            ? $"the built image {manifest.Digest}" : $"the image {manifest.Repository}@{manifest.Digest}";
    }

    private static Secret? FilesIn(ClusterState state, RegistryManifest manifest) =>
        state.Secrets.GetValueOrDefault(FileBlobs.VersionIn(manifest));
}
