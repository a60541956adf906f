namespace Orchestrator.Model.Stacks;

/// <summary>The apply to which a stack returns.</summary>
/// <param name="Obstacle">The error for the user if <paramref name="Apply"/> is null.</param>
public sealed record ApplyTarget(StackApply? Apply, string Obstacle)
{
    /// <summary>True if there are earlier applies, but the user must name one.</summary>
    public bool NeedsChoice { get; init; }
}
