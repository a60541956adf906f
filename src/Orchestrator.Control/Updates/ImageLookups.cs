using System.Text.Json;
using Orchestrator.Control.Images;
using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Updates;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Control.Updates;

/// <summary>Asks outside registries about tags and their new digests.</summary>
/// <param name="pause">The time for which a digest counts as fresh.</param>
internal sealed class ImageLookups(RegistryOptions options, FetchedDocuments fetched, TimeSpan pause) : IDisposable
{
    private const int TagPauses = 15;

    private static readonly TimeSpan ShortLimit = TimeSpan.FromSeconds(20), AllPages = TimeSpan.FromMinutes(10);

    // The client only waits out short rate limits. RegistryQuestions decides when a registry is asked after a failure.
    private readonly RegistryClient _client = new RegistryClient(options with
    {
        AttemptsMax = 1,
        SparesPulls = true,
        RetryAfterMax = ShortLimit,
    });

    private readonly RegistryQuestions _questions = new RegistryQuestions(pause, TimeProvider.System);

    public TimeSpan Pause => pause;

    public long PauseMs => (long)pause.TotalMilliseconds;

    public bool KnowsDigest(ImageReference image, TimeSpan age) => _questions.Knows($"digest {image}", age);

    public Task<Found<string>> FindDigestAsync(ImageReference image, TimeSpan age) => _questions.AskAsync(
        image.Registry, $"digest {image}", age, async stop => (await _client.FindDigestAsync(image, stop)).ToString());

    public Task<Found<List<VersionTag>>> ListVersionsAsync(ImageReference image) => _questions.AskAsync(
        image.Registry, $"tags {image.WithoutTag()}", TagPauses * pause, stop => ReadVersionsAsync(image, stop),
        AllPages);

    /// <summary>Reads a new digest of a service's image. Registries count this as a pull.</summary>
    /// <param name="image">The name with the new digest.</param>
    /// <param name="wanted">The platforms of the nodes.</param>
    public async Task<Found<NewImage>> ReadAsync(
        ImageReference image, ServiceSpec spec, IReadOnlyList<string> wanted, TimeSpan age)
    {
        var platforms = wanted.Select(ImageQuestions.PlatformOf).ToList();
        var found = await _questions.AskAsync(
            image.Registry, $"image {image} {string.Join(' ', wanted)}", age, s => ResolveAsync(image, platforms, s));
        if (found.Value is not { } next)
            return new Found<NewImage>(null, found.Problem);
        return new Found<NewImage>(new NewImage(
            next.Digest.ToString(), [.. next.Platforms.Select(platform => platform.ToString())],
            [.. next.Config.VolumesBeside(UnnamedVolumes.Targets(spec))],
            await IsSameAsync(image, spec.Container.ImageDigest, next.Documents[0], platforms)));
    }

    public void Dispose()
    {
        _questions.Dispose();
        _client.Dispose();
    }

    private async Task<List<VersionTag>> ReadVersionsAsync(ImageReference image, CancellationToken stop)
    {
        var tags = await _client.ListTagsAsync(image, stop, tag => VersionTag.Parse(tag) is { IsCandidate: false });
        return [.. tags.Select(tag => VersionTag.Parse(tag)!)];
    }

    private async Task<ResolvedImage> ResolveAsync(ImageReference image, List<Platform> wanted, CancellationToken stop)
    {
        var resolved = await _client.ResolveFirstAsync(image, wanted, download => download, stop);
        fetched.Add(resolved);
        return resolved;
    }

    private async Task<bool> IsSameAsync(ImageReference image, string running, FetchedManifest next, List<Platform> all)
    {
        if (ParseIndex(next) is not { } after || !Oci.Digest.TryParse(running, out var digest))
            return false;
        var old = image.WithDigest(digest);
        var found = await _questions.AskAsync(
            image.Registry, $"index {old}", TimeSpan.MaxValue, stop => _client.GetManifestAsync(old, stop));
        return found.Value is { } document && ParseIndex(document) is { } before
            && all.TrueForAll(platform => before.Choose(platform)?.Digest == after.Choose(platform)?.Digest);
    }

    private static ImageIndex? ParseIndex(FetchedManifest document)
    {
        try
        {
            return MediaTypes.IsIndex(document.MediaType)
                ? JsonSerializer.Deserialize(document.Content, OciJson.Default.ImageIndex) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
