using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>A stage of a Dockerfile, with the stage or image from which it begins.</summary>
/// <param name="Index">The first stage is 0.</param>
/// <param name="Name">Its name, or else its number.</param>
/// <param name="Line">The line of FROM.</param>
/// <param name="Base">The stage from which it begins; otherwise the name of an image or of a further build
/// context.</param>
/// <param name="Platform">The value of `--platform`; null for the platform of the target.</param>
/// <param name="Sources">The base, and all stages, images and contexts that `--from` and `from=` name.</param>
public sealed record PlannedStage(
    int Index, string Name, int Line, FileOrigin Base, Platform? Platform, IReadOnlyList<FileOrigin> Sources)
{
    /// <summary>The indexes of the earlier stages whose files this stage uses.</summary>
    public IEnumerable<int> Needs => Sources.Select(s => s.Stage).OfType<int>().Distinct();

    /// <summary>True for `FROM scratch`: the stage begins without files.</summary>
    public bool IsScratch => Base is { Stage: null, Name: "scratch" };
}
