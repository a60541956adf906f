using System.Collections.Concurrent;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Images;

/// <summary>Asks registries for the images of a stack. Services with the same image share one request.</summary>
internal sealed class ImageQuestions(RegistryClient registry, FetchedDocuments fetched, CancellationToken cancellation)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<Digest>>> _digests = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Image, string Platform), Lazy<Task<ImageConfig>>> _configs = new();

    /// <exception cref="RegistryException"/>
    public Task<Digest> DigestOf(ImageReference image) =>
        _digests.GetOrAdd(image.ToString(), _ => new(() => registry.FindDigestAsync(image, cancellation))).Value;

    /// <summary>
    /// Reads an image's configuration for a platform, such as "linux/amd64". If the platform is empty, that of this
    /// machine is used.
    /// </summary>
    /// <exception cref="RegistryException"/>
    public Task<ImageConfig> ConfigOf(ImageReference image, string platform) =>
        _configs.GetOrAdd((image.ToString(), platform), _ => new(() => ReadConfigAsync(image, platform))).Value;

    private async Task<ImageConfig> ReadConfigAsync(ImageReference image, string platform)
    {
        var resolved = await registry.ResolveAsync(image, PlatformOf(platform), cancellation);
        fetched.Add(resolved);
        return resolved.Config;
    }

    private static Platform? PlatformOf(string platform) =>
        platform.Split('/') is [var os, var architecture, ..] parts
            ? new Platform(os, architecture, parts.Length > 2 ? parts[2] : null) : null;
}
