using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Images.Layers;

namespace Orchestrator.Engine.Building;

/// <summary>The earlier steps of a stage whose only result is the content of a cache mount. Such a step may come from
/// the cache although the mount has been emptied, or written by another build. It then runs again before a step that
/// reads the mount.</summary>
internal sealed record CacheFillers(IReadOnlyList<(RunStep Step, PreparedStep Prepared)> Steps)
{
    public static CacheFillers None { get; } = new([]);

    public static IEnumerable<RunMount> MountsOf(RunStep step) => step.Mounts.Where(m => m.Kind == RunMountKind.Cache);

    public CacheFillers After(RunStep step, PreparedStep prepared, StepOutcome outcome) =>
        outcome.DiffId is null && WrittenBy(step).Any() ? new([.. Steps, (step, prepared)]) : this;

    /// <summary>Gives the cache mounts of a step the content that its earlier steps have written.</summary>
    public async Task PrepareAsync(RunStep step, BuildSession session, StepReporter reporter)
    {
        var caches = session.Machine.Commands.Caches;
        var read = MountsOf(step).Select(CacheDirectories.NameOf).ToList();
        foreach (var (index, (filler, prepared)) in Steps.Index())
        {
            if (WrittenBy(filler).Where(m => read.Contains(CacheDirectories.NameOf(m)))
                .All(m => caches.FillersOf(m).Contains(prepared.Key.Hex)))
                continue;
            await new CacheFillers([.. Steps.Take(index)]).PrepareAsync(filler, session, reporter);
            if (await prepared.Work(reporter, session.Stop) is { } changes)
                UnpackedLayers.Delete(changes);
            NoteRun(filler, prepared, caches);
        }
        // The step may overwrite everything that other builds have left.
        foreach (var mount in WrittenBy(step))
            caches.ChangeFillers(mount, keys => keys.Intersect(Steps.Select(earlier => earlier.Prepared.Key.Hex)));
    }

    /// <summary>Notes that the cache mounts of a step have its result.</summary>
    public static void NoteRun(RunStep step, PreparedStep prepared, CacheDirectories caches)
    {
        foreach (var mount in WrittenBy(step))
            caches.ChangeFillers(mount, keys => keys.Union([prepared.Key.Hex]));
    }

    private static IEnumerable<RunMount> WrittenBy(RunStep step) => MountsOf(step).Where(m => !m.IsReadOnly);
}
