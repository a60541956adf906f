using Microsoft.Extensions.Logging;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Caching;

/// <summary>Finds manifests in the cache or at the other registry.</summary>
internal sealed class CachedManifests(
    CacheContent content, RegistryClient upstream, TimeSpan tagLife, int bytesMax, ILogger logger)
{
    private readonly SharedTasks<string, Digest?> _requests = new();

    /// <summary>Finds the manifest with a tag or digest; null if there is none.</summary>
    /// <param name="image">The repository at the other registry.</param>
    /// <exception cref="RegistryException">The manifest is not cached, and the other registry does not
    /// answer.</exception>
    public async Task<(Digest Digest, ManifestRecord Manifest)?> FindAsync(
        string repository, ImageReference image, string reference, CancellationToken cancellation)
    {
        // Several clients with the same request share one request to the other registry, because registries limit
        // pulls.
        var found = Digest.TryParse(reference, out var known)
            ? Read(known) is not null ? known
                : await _requests.RunAsync(reference, () => FetchAsync(image.WithDigest(known)), cancellation)
            : await _requests.RunAsync(
                $"{repository}:{reference}", () => FindTagAsync(repository, image, reference), cancellation);
        return found is { } digest && Read(digest) is { } manifest ? (digest, manifest) : null;
    }

    private async Task<Digest?> FindTagAsync(string repository, ImageReference image, string tag)
    {
        var cached = content.FindTag(repository, tag) is { } known && Read(known.Digest) is not null ? known : default;
        if (cached != default && cached.Age < tagLife)
            return cached.Digest;
        try
        {
            var digest = await upstream.FindDigestAsync(image.WithTag(tag), CancellationToken.None);
            if (Read(digest) is null && await FetchAsync(image.WithDigest(digest)) is null)
                return null;
            content.SetTag(repository, tag, digest);
            return digest;
        }
        catch (RegistryException e) when (cached != default && e.IsTransient)
        {
            logger.LogWarning(
                "{Repository}:{Tag} comes from the cache, because the other registry failed: {Message}", repository,
                tag, e.Message);
            // Treat the cached manifest as new. Otherwise, each further client would wait for the failing registry,
            // too.
            content.SetTag(repository, tag, cached.Digest);
            return cached.Digest;
        }
        catch (RegistryException e) when (e.IsMissing)
        {
            content.RemoveTag(repository, tag);
            return null;
        }
    }

    private async Task<Digest?> FetchAsync(ImageReference image)
    {
        try
        {
            var manifest = await upstream.GetManifestAsync(image, CancellationToken.None);
            content.Add(manifest);
            return manifest.Digest;
        }
        catch (RegistryException e) when (e.IsMissing)
        {
            return null;
        }
    }

    private ManifestRecord? Read(Digest digest)
    {
        // The digest may be that of a layer, which can be too large for the memory.
        if (content.Use(digest) is not { } size || size > bytesMax)
            return null;
        try
        {
            var document = File.ReadAllBytes(content.Store.PathOf(digest));
            return digest.Again(document) == digest ? ManifestReader.Read(document, null) : null;
        }
        catch (Exception e) when (e is FormatException or FileNotFoundException)
        {
            return null;
        }
    }
}
