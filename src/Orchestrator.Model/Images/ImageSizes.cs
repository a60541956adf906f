using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Adds up the sizes of images. Content that several manifests share is counted once.</summary>
public static class ImageSizes
{
    /// <param name="repository">The repository of the manifests.</param>
    /// <param name="manifests">Manifests of the repository. For an index, the manifests that it contains are
    /// included.</param>
    public static long Of(Repository repository, params IEnumerable<RegistryManifest> manifests)
    {
        var sizes = new Dictionary<string, long>(StringComparer.Ordinal);
        var left = new Stack<RegistryManifest>(manifests);
        while (left.TryPop(out var manifest))
        {
            if (!sizes.TryAdd(manifest.Digest, manifest.Size))
                continue;
            foreach (var content in manifest.References.Where(r => !r.Optional))
                if (ManifestKinds.IsIndex(manifest) && repository.Manifests.TryGetValue(content.Digest, out var inner))
                    left.Push(inner);
                else
                    sizes.TryAdd(content.Digest, content.Size);
        }
        return sizes.Values.Sum();
    }
}
