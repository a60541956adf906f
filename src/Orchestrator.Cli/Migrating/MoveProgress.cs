namespace Orchestrator.Cli.Migrating;

/// <summary>Records the steps of moves, so that an interrupted one can continue. Each step is recorded before it
/// begins.</summary>
internal sealed record MoveProgress
{
    /// <summary>The commands that start a stack in Docker again, by the stack and the object that they start.</summary>
    public Dictionary<string, Dictionary<string, string>> WayBack { get; set; } = [];

    /// <summary>The copies by their <see cref="PlannedData.Place"/>.</summary>
    public Dictionary<string, MadeCopy> Copies { get; set; } = [];

    /// <summary>Identifies the content that a file had when it was last copied, by its stack and path.</summary>
    public Dictionary<string, string> Files { get; set; } = [];

    public HashSet<PlannedImage> Images { get; set; } = [];

    /// <summary>The stacks that the cluster may have from a move.</summary>
    public HashSet<string> Applied { get; set; } = [];

    /// <summary>The stacks that have come up in the cluster.</summary>
    public HashSet<string> Done { get; set; } = [];
}
