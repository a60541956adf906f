using System.Collections.Concurrent;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Execution;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>Gets the results of steps from the cache, or runs them. If several builds need the same step, it runs
/// once.</summary>
internal sealed class StepRuns(ImageStore images, StepCache cache, LayerPacker packer, TimeProvider clock)
{
    private readonly SharedWork<Digest, StepOutput> _shared = new();

    // Results whose layers are still being compressed. The cache gets them afterwards, but other builds can already use
    // them.
    private readonly ConcurrentDictionary<Digest, StepOutcome> _unrecorded = [];

    /// <summary>The error for a result that a clean-up removed just after the build had found it.</summary>
    public static BuildException Removed => new("the result of the step has just been removed; build again");

    /// <summary>Returns the result of a step from the cache, or null.</summary>
    /// <param name="key">The key of the step.</param>
    /// <param name="holds">Protects the layer while the build runs.</param>
    public StepOutcome? Find(Digest key, BuildHolds holds)
    {
        if (_unrecorded.TryGetValue(key, out var fresh))
        {
            Hold(fresh, holds);
            return fresh;
        }
        var found = cache.Find(
            key, r => holds.Add(r.DiffId is { } layer ? [layer] : [], r.Blob is { } blob ? [blob.Digest] : []));
        return found is null ? null : StepOutcome.Of(found);
    }

    /// <summary>Runs a step, unless another build runs it now.</summary>
    /// <param name="key">The key of the step.</param>
    /// <param name="holds">Protects the layer while the build runs.</param>
    /// <param name="isShared">False: the step runs for this build alone.</param>
    /// <param name="epoch">Files in the layer get this time if theirs is later; null: they keep their times.</param>
    /// <param name="output">Receives the output, also that of another build's step.</param>
    /// <param name="work">Makes a directory with the layer. Null: the step changes no files.</param>
    /// <param name="cancellation">Stops the step when no other build waits for it.</param>
    public async Task<StepOutcome> RunAsync(
        Digest key, BuildHolds holds, bool isShared, DateTimeOffset? epoch, IProgress<StepOutput> output,
        LayerWork work, CancellationToken cancellation)
    {
        StepOutcome? outcome = null;
        var run = isShared ? key : Digest.Of(Guid.NewGuid().ToByteArray());
        await _shared.RunAsync(run, output, MakeAsync, cancellation);
        return outcome ?? Find(key, holds) ?? throw Removed;

        async Task MakeAsync(IProgress<StepOutput> all, CancellationToken stop)
        {
            // Look into the cache again, because another build may have finished the same step since the first look.
            outcome = isShared ? Find(key, holds) : null;
            if (outcome is not null)
                return;
            var layer = await work(all, stop);
            // Packing a layer can take minutes on a busy machine. So it gets its own thread, and blocks none of the
            // thread pool.
            outcome = await Task.Factory.StartNew(
                () => Finish(key, layer, holds, epoch, stop), CancellationToken.None,
                layer is null ? TaskCreationOptions.None : TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Adds the result of a step that another machine has run to the cache.</summary>
    public StepOutcome? Import(Digest key, StepResult result, BuildHolds holds)
    {
        cache.Put(key, result);
        return Find(key, holds);
    }

    /// <summary>Saves a result under a second key, so that later builds can find it by either key.</summary>
    public void Record(Digest key, StepOutcome outcome)
    {
        var own = new BuildHolds(images);
        own.Add(outcome.DiffId is { } layer ? [layer] : [], []);
        _unrecorded[key] = outcome;
        RecordAsync(key, outcome, own).Detach();
    }

    private StepOutcome Finish(
        Digest key, string? directory, BuildHolds holds, DateTimeOffset? epoch, CancellationToken cancellation)
    {
        var created = epoch ?? clock.GetUtcNow();
        var outcome = new StepOutcome(created, null, null, 0);
        // Protect the layer from clean-ups until the cache has the result. The build's own protection may end earlier.
        var own = new BuildHolds(images);
        try
        {
            if (directory is not null)
                outcome = Pack(directory, created, epoch, own, cancellation);
        }
        catch
        {
            own.Dispose();
            throw;
        }
        Hold(outcome, holds);
        _unrecorded[key] = outcome;
        RecordAsync(key, outcome, own).Detach();
        return outcome;
    }

    // Protects a layer, and also its blob as soon as that is compressed. The image needs both at the end of the build,
    // and the cache may have removed the result by then.
    private static void Hold(StepOutcome outcome, BuildHolds holds)
    {
        holds.Add(outcome.DiffId is { } layer ? [layer] : [], []);
        _ = outcome.Blob?.ContinueWith(
            b => holds.Add([], [b.Result.Digest]), CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private StepOutcome Pack(
        string directory, DateTimeOffset created, DateTimeOffset? epoch, BuildHolds own, CancellationToken cancellation)
    {
        try
        {
            if (epoch is { } latest)
                FileTimes.Limit(directory, latest.ToUnixTimeSeconds());
            var packed = packer.Pack(directory, blob => own.Add([], [blob]), cancellation);
            if (packed.IsEmpty)
                return new StepOutcome(created, null, null, 0);
            own.Add([packed.DiffId], []);
            images.AddLayer(directory, packed.DiffId);
            return new StepOutcome(created, packed.DiffId, packed.Blob, packed.Bytes);
        }
        finally
        {
            if (Directory.Exists(directory))
                UnpackedLayers.Delete(directory);
        }
    }

    private async Task RecordAsync(Digest key, StepOutcome outcome, BuildHolds own)
    {
        using (own)
        {
            try
            {
                cache.Put(key, new StepResult
                {
                    Created = outcome.Created,
                    DiffId = outcome.DiffId,
                    Blob = outcome.Blob is null ? null : await outcome.Blob,
                    Bytes = outcome.Bytes,
                });
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or ObjectDisposedException
                or InvalidDataException)
            {
                // Ignore this error here. The build waits for the same blob, so it reports the error. Without a saved
                // result, the step runs again next time.
            }
            finally
            {
                _unrecorded.TryRemove(key, out _);
            }
        }
    }
}
