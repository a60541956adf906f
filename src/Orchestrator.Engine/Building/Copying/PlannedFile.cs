using Orchestrator.Engine.Building.Sources;

namespace Orchestrator.Engine.Building.Copying;

/// <summary>A file or directory of a new layer.</summary>
/// <param name="Target">The path in the layer.</param>
/// <param name="Source">The file to copy.</param>
internal sealed record PlannedFile(string Target, SourceFile Source)
{
    /// <summary>The name of the source if the step names the file itself, and not a directory with it. Only then ADD
    /// unpacks it.</summary>
    public string? Name { get; init; }

    /// <summary>True for a directory that is copied only because it leads to other files. If the image has it, it
    /// keeps its owner.</summary>
    public bool IsParent { get; init; }
}
