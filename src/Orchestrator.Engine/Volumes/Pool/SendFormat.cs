namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>Tells how a stream of <c>btrfs send</c> carries holes.</summary>
public enum SendFormat
{
    /// <summary>Holes may come as zeros. Each receiver reads this format.</summary>
    Plain,

    /// <summary><see cref="HoleFilter"/> turns the zeros into holes.</summary>
    Filtered,

    /// <summary>The kernel sends the holes itself, which saves the time for the zeros.</summary>
    Second,
}
