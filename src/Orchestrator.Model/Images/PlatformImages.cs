using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Finds images of the cluster's registry for services.</summary>
public static class PlatformImages
{
    /// <summary>Returns the manifest of an image for a platform. If the name is that of an index, the manifest in it
    /// for this platform is returned.</summary>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="name">The image.</param>
    /// <param name="platform">The needed platform, or empty for any.</param>
    /// <returns>The manifest, or null if the registry has no such image.</returns>
    public static RegistryManifest? Find(ClusterState state, RegistryName name, string platform)
    {
        if (state.Registry.Repositories.GetValueOrDefault(name.Repository) is not { } repository
            || repository.Manifests.GetValueOrDefault(name.Digest) is not { } manifest)
            return null;
        return Fits(manifest, platform) ? manifest
            : manifest.References.Select(r => repository.Manifests.GetValueOrDefault(r.Digest))
                .FirstOrDefault(m => m is not null && Fits(m, platform));
    }

    /// <summary>Returns the platforms of a manifest, or of the manifests that it names.</summary>
    public static IEnumerable<string> PlatformsOf(ClusterState state, string repository, string digest) =>
        (state.Registry.Find(repository, digest)?.References ?? []).Select(part => part.Digest).Append(digest)
            .Select(part => state.Registry.Find(repository, part)?.Platform ?? "").Where(text => text.Length > 0);

    // Returns whether a manifest is for the platform. An index is for none, because only the manifests in it have a
    // platform.
    private static bool Fits(RegistryManifest manifest, string platform) =>
        manifest.Platform.Length > 0
        && (platform.Length == 0 || manifest.Platform == platform
            || manifest.Platform.StartsWith(platform + "/", StringComparison.Ordinal));
}
