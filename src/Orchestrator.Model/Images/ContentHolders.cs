using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Finds the nodes that have content of the cluster's registry.</summary>
public static class ContentHolders
{
    /// <param name="registry">The registry.</param>
    /// <param name="digest">The digest of a manifest, or of content that a manifest names.</param>
    public static IReadOnlySet<string> Of(RegistryRecords registry, string digest) =>
        registry.Repositories.Values
            .SelectMany(r => r.Naming.Of(digest).Append(digest).Select(d => r.Manifests.GetValueOrDefault(d)))
            .Where(m => !LacksMember(m, digest))
            .SelectMany(m => m?.NodeIds ?? []).ToHashSet(StringComparer.Ordinal);

    private static bool LacksMember(RegistryManifest? index, string digest) =>
        index is { MediaType: MadeImages.MediaType } && index.References.Any(r => r.Optional && r.Digest == digest);
}
