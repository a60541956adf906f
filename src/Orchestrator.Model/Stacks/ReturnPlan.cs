namespace Orchestrator.Model.Stacks;

/// <summary>The way by which a stack returns to an earlier apply.</summary>
/// <param name="SkippedJobs">The jobs that get their earlier spec, and count as done.</param>
/// <param name="Notes">Tells users what does not go back.</param>
public sealed record ReturnPlan(StackSpec Spec, IReadOnlyList<string> SkippedJobs, IReadOnlyList<string> Notes)
{
    /// <summary>True if an apply of the earlier files would still change a program or open a route.</summary>
    public bool IsPartial { get; init; }

    /// <summary>True if an update of an image outdates the plan, whose guards for data have compared the digests.
    /// </summary>
    public bool CountsUpdates { get; init; }

    /// <summary>The reason why the cluster must not go this way by itself, or null.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Null unless this is the return from a <see cref="FailedRelease"/>.</summary>
    public ReleaseFailure? Failure { get; init; }

    /// <summary>The services that stay stopped.</summary>
    public IReadOnlyList<string> Unstarted { get; init; } = [];
}
