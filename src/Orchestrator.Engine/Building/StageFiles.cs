using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>The files of a stage or of an image.</summary>
/// <param name="Layers">The lowest layer first.</param>
internal sealed record StageFiles(IReadOnlyList<StageLayer> Layers)
{
    public static StageFiles None { get; } = new([]);

    /// <summary>Stands for all runs of RUN steps so far. They count for later steps even if they have changed no file,
    /// because they may have filled a cache mount, or be meant to make later steps run again.</summary>
    public string Runs { get; private init; } = "";

    /// <summary>Returns the directories of the layers, the top layer first. A layer that occurs twice is listed at its
    /// highest place only, because overlayfs refuses duplicates.</summary>
    public IReadOnlyList<string> DirectoriesIn(ImageStore images) =>
        [.. Layers.Reverse().Select(l => l.DiffId).Distinct().Select(images.LayerPath)];

    public StageFiles With(StepOutcome outcome) =>
        outcome.DiffId is { } layer ? this with { Layers = [.. Layers, new(layer, outcome.Blob!)] } : this;

    public StageFiles AfterRun(Digest step, DateTimeOffset time)
    {
        using var runs = new StepKey("runs");
        return this with { Runs = runs.Add(Runs).Add(step.Hex).Add(time.ToUnixTimeMilliseconds()).Finish().Hex };
    }

    public void AddTo(StepKey key) => key.Add([.. Layers.Select(l => l.DiffId.Hex)]).Add(Runs);
}
