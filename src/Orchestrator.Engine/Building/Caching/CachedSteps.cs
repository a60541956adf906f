using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>Finds the step of a finished image that has the same result as a step of a build.</summary>
internal static class CachedSteps
{
    /// <param name="config">The config of the finished image.</param>
    /// <param name="keys">The cache keys of the build's step.</param>
    /// <returns>The index of the equal step in the history of the image, or null if there is none.</returns>
    public static int? FindByKey(ImageConfig config, IEnumerable<Digest> keys)
    {
        if (!HasAllLayers(config))
            return null;
        var wanted = keys.Select(k => k.Hex).ToList();
        var count = Math.Min(config.StepKeys?.Count ?? 0, config.History?.Count ?? 0);
        return Enumerable.Range(0, count).Where(i => wanted.Contains(config.StepKeys![i])).Select(i => (int?)i)
            .FirstOrDefault();
    }

    /// <summary>
    /// Finds an equal step in an image without cache keys, by comparing the history. This works only for a RUN without
    /// mounts, after steps with the same texts and layers. For a COPY or a mount, the history does not contain the
    /// files that were used.
    /// </summary>
    /// <param name="config">The config of the finished image.</param>
    /// <param name="step">The step of the build.</param>
    /// <param name="history">The earlier steps of the build.</param>
    /// <param name="layers">The layers of the build so far.</param>
    /// <returns>The index of the equal step in the history of the image, or null if no step is surely equal.</returns>
    public static int? FindByHistory(
        ImageConfig config, BuildStep step, IReadOnlyList<HistoryEntry> history, IReadOnlyList<Digest> layers)
    {
        if (step is not RunStep { Mounts: [], Files: [], Network: RunNetwork.Default, IsPrivileged: false })
            return null;
        var all = config.History ?? [];
        return config.StepKeys is null && HasAllLayers(config) && all.Count > history.Count
            && all[history.Count].CreatedBy == step.History && !history.Any(s => IsNewerRun(s, all[history.Count]))
            && history.Zip(all).All(s => IsEqual(s.First, s.Second))
            && layers.SequenceEqual(config.DiffIds.Take(layers.Count))
            ? history.Count : null;
    }

    /// <summary>Returns the index of the layer that a step made, or null if the step changed no files.</summary>
    public static int? LayerOf(ImageConfig config, int step) =>
        config.History![step].EmptyLayer ? null : config.History.Take(step).Count(s => !s.EmptyLayer);

    // Returns whether the history matches the layers. Some tools change the layers of an image without changing its
    // history. Then it is unknown which step made which layer.
    private static bool HasAllLayers(ImageConfig config) =>
        (config.History ?? []).Count(s => !s.EmptyLayer) == config.DiffIds.Count;

    // A RUN without a layer leaves no proof of its inputs. If it has run later, they may have changed.
    private static bool IsNewerRun(HistoryEntry earlier, HistoryEntry step) => earlier.EmptyLayer
        && earlier.CreatedBy?.StartsWith("RUN ", StringComparison.Ordinal) == true && earlier.Created > step.Created;

    // Returns whether two steps are equal. The step of an imported base image has no text, so it never counts as equal.
    private static bool IsEqual(HistoryEntry one, HistoryEntry other) =>
        !string.IsNullOrEmpty(one.CreatedBy) && one.CreatedBy == other.CreatedBy && one.EmptyLayer == other.EmptyLayer;
}
