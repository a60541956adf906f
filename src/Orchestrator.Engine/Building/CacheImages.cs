using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Building;

/// <summary>
/// Uses the layers of the images that `--cache-from` names. An image's config is read first, and its layers are pulled
/// only if a step can use one. If an image cannot be read, there is only a warning, because it does not exist yet at
/// the first build.
/// </summary>
internal sealed class CacheImages(BuildSession session)
{
    private readonly List<Lazy<Task<Source?>>> _sources =
        [.. session.Request.CacheImages.Select(i => new Lazy<Task<Source?>>(() => OpenAsync(session, i)))];

    private static readonly IProgress<PullProgress> s_nothing = new Progress<PullProgress>();

    private ImageStore Images => session.Machine.Images;

    /// <summary>
    /// Returns the result of a step if one of the images contains it, and adds it to the cache of this machine. Returns
    /// null otherwise.
    /// </summary>
    public async Task<StepOutcome?> FindAsync(
        BuildStep step, PreparedStep prepared, StageFiles files, IReadOnlyList<HistoryEntry> history)
    {
        var key = session.Request.Branch?.KeyFor(prepared.Key) ?? prepared.Key;
        foreach (var source in _sources)
            if (await source.Value is { } image && Find(image.Config, step, prepared, files, history) is { } index
                && await ImportAsync(image, index, key) is { } outcome)
                return outcome;
        return null;
    }

    private int? Find(
        ImageConfig config, BuildStep step, PreparedStep prepared, StageFiles files,
        IReadOnlyList<HistoryEntry> history)
    {
        Digest[] keys = prepared.QuickKey is { } quick ? [prepared.Key, quick] : [prepared.Key];
        return CachedSteps.FindByKey(config, keys) ?? (session.Epoch is null && session.Request.Network.Length == 0
            ? CachedSteps.FindByHistory(config, step, history, [.. files.Layers.Select(l => l.DiffId)]) : null);
    }

    private async Task<StepOutcome?> ImportAsync(Source source, int index, Digest key)
    {
        try
        {
            var image = source.Stored ?? await Images.PullForAsync(
                source.Reference, session.Request.Platform, source.Registry, s_nothing, session.Stop);
            var result = new StepResult { Created = image.Config.History![index].Created ?? DateTimeOffset.UnixEpoch };
            if (CachedSteps.LayerOf(image.Config, index) is { } layer)
            {
                var (diffId, blob) = (image.Config.DiffIds[layer], Images.BlobsOf(image)[layer]);
                session.Holds.Add([diffId], [blob.Digest]);
                result = result with
                {
                    DiffId = diffId,
                    Blob = blob,
                    Bytes = FileTree.SizeBytes(Images.LayerPath(diffId)),
                };
            }
            return session.Machine.Runs.Import(key, result, session.Holds);
        }
        catch (Exception e) when (e is RegistryException or InvalidDataException)
        {
            Warn(session, source.Reference, e);
            return null;
        }
    }

    private static async Task<Source?> OpenAsync(BuildSession session, ImageReference reference)
    {
        var (images, request) = (session.Machine.Images, session.Request);
        if (!request.Pulls && images.Find(reference) is { } stored && request.Platform.Accepts(stored.Config.Platform))
            return new Source(reference, stored.Config, stored, null);
        try
        {
            var registry = await request.FindRegistryAsync(reference, session.Stop);
            var (config, pinned) = await images.ReadConfigAsync(reference, request.Platform, registry, session.Stop);
            return new Source(pinned, config, null, registry);
        }
        catch (Exception e) when (e is RegistryException or InvalidDataException)
        {
            Warn(session, reference, e);
            return null;
        }
    }

    private static void Warn(BuildSession session, ImageReference reference, Exception reason) =>
        session.Caller.Warn($"the layers of {reference} are not used as a cache: {reason.Message}");

    private sealed record Source(
        ImageReference Reference, ImageConfig Config, StoredImage? Stored, RegistryClient? Registry);
}
