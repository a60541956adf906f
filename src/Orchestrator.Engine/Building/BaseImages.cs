using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Building;

/// <summary>Finds or pulls the images that a build names.</summary>
internal sealed class BaseImages(ImageStore images, BuildRequest request, BuildHolds holds)
{
    /// <param name="name">The name in the Dockerfile.</param>
    /// <param name="platform">The platform.</param>
    /// <param name="progress">Receives the progress of a pull.</param>
    /// <param name="cancellation">Stops a pull.</param>
    /// <exception cref="BuildException">The name is malformed, or the registry does not have the image.</exception>
    public async Task<StageResult> GetAsync(
        string name, Platform platform, IProgress<PullProgress> progress, CancellationToken cancellation)
    {
        var wanted = request.ContextImages.GetValueOrDefault(name, name);
        if (!ImageReference.TryParse(wanted, out var reference, out var error))
            throw new BuildException(error);
        request.Scope?.CheckImage(reference, images);
        try
        {
            var asksRegistry = request.Pulls && !request.LocalContexts.Contains(name);
            var image = (asksRegistry ? null : await FindAsync(reference, platform, cancellation))
                ?? await PullAsync(reference, platform, progress, cancellation);
            return Describe(image);
        }
        catch (Exception e) when (e is RegistryException or InvalidDataException or ContainerException)
        {
            var other = images.Find(reference) is { IsDamaged: false } found ? found.Config.Platform : null;
            throw new BuildException(other is null || platform.Accepts(other) ? e.Message
                : $"this machine has the image only for {other}, not for {platform}; {e.Message}", e);
        }
    }

    private async Task<StoredImage?> FindAsync(
        ImageReference reference, Platform platform, CancellationToken cancellation) =>
        images.Find(reference) is { } found
            && await images.FindCompleteAsync(found.Digest, cancellation) is { } image
            && platform.Accepts(image.Config.Platform) ? image : null;

    private async Task<StoredImage> PullAsync(
        ImageReference reference, Platform platform, IProgress<PullProgress> progress, CancellationToken cancellation)
    {
        var registry = await request.FindRegistryAsync(reference, cancellation);
        var image = platform == Platform.Current
            ? await images.PullAsync(reference, null, progress, cancellation, registry)
            : await images.PullForAsync(reference, platform, registry, progress, cancellation);
        // After a cancelled pull, leave the client to the garbage collector. Another build may have joined the
        // downloads, which then continue with this client.
        registry?.Dispose();
        return image;
    }

    private StageResult Describe(StoredImage image)
    {
        var blobs = images.BlobsOf(image);
        holds.Add(image.Config.DiffIds, [.. blobs.Select(b => b.Digest)]);
        var layers = image.Config.DiffIds.Zip(blobs, (d, b) => new StageLayer(d, Task.FromResult(b)));
        var history = ImageSteps.Complete(image.Config);
        return new StageResult
        {
            Files = new StageFiles([.. layers]),
            Config = image.Config.Execution,
            History = history,
            StepKeys = [.. history.Select(_ => "")],
            Platform = image.Config.Platform,
            Created = image.Config.Created,
            Author = image.Config.Author,
        };
    }
}
