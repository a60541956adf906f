using System.Collections.Concurrent;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using SpecPlatforms = Orchestrator.Model.Specs.SpecPlatforms;

namespace Orchestrator.Control.Images;

/// <summary>Asks registries for the images of a stack. Services with the same image share one request.</summary>
/// <param name="nodePlatforms">The platforms that the cluster's nodes have, such as "linux/amd64".</param>
internal sealed class ImageQuestions(
    RegistryClient registry, FetchedDocuments fetched, IReadOnlyList<string> nodePlatforms,
    CancellationToken cancellation)
{
    private readonly ConcurrentDictionary<string, Lazy<Task<Digest>>> _digests = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<(string Image, string Platform), Lazy<Task<ResolvedImage>>> _images = new();

    /// <exception cref="RegistryException"/>
    public Task<Digest> DigestOf(ImageReference image) =>
        _digests.GetOrAdd(image.ToString(), _ => new(() => registry.FindDigestAsync(image, cancellation))).Value;

    /// <summary>
    /// Reads an image's configuration for a platform, such as "linux/amd64". If the platform is empty, the first one of
    /// the nodes that the image has is used.
    /// </summary>
    /// <exception cref="RegistryException"/>
    public Task<ResolvedImage> ConfigOf(ImageReference image, string platform) =>
        _images.GetOrAdd((image.ToString(), platform), _ => new(() => ReadConfigAsync(image, platform))).Value;

    /// <summary>Returns the platforms of an image that is in use. The recorded ones may be incomplete, because they
    /// came from nodes or from an earlier release. So the image is read again if they exclude a node.</summary>
    public async Task<IReadOnlyList<string>> PlatformsOf(
        ImageReference image, string platform, IReadOnlyList<string> recorded)
    {
        if (recorded.Count > 0 && nodePlatforms.All(recorded.Contains))
            return recorded;
        try
        {
            var found = fetched.FindPlatforms(image.Digest!.Value) ?? (await ConfigOf(image, platform)).Platforms;
            return [.. found.Select(each => each.ToString())];
        }
        catch (RegistryException)
        {
            // The digest is confirmed, so the apply goes on with what is known.
            return recorded;
        }
    }

    private async Task<ResolvedImage> ReadConfigAsync(ImageReference image, string platform)
    {
        IEnumerable<string> wanted = platform.Length > 0 ? [platform] : nodePlatforms;
        var platforms = (wanted.Any() ? wanted : SpecPlatforms.OfWorkers).Select(PlatformOf).ToList();
        var resolved = await registry.ResolveFirstAsync(image, platforms, download => download, cancellation);
        fetched.Add(resolved);
        return resolved;
    }

    public static Platform PlatformOf(string platform) =>
        platform.Split('/') is [var os, var architecture, ..] parts
            ? new Platform(os, architecture, parts.Length > 2 ? parts[2] : null) : Platform.Current;
}
