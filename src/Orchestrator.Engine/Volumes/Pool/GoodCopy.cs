namespace Orchestrator.Engine.Volumes.Pool;

/// <summary>The snapshot from which a standby would continue a volume.</summary>
/// <param name="Epoch">The epoch of the owner's data.</param>
/// <param name="Snapshot">The name of the snapshot. It is empty when the promotion is complete.</param>
/// <param name="FreshMs">The snapshot has all writes before this time of the cluster.</param>
/// <param name="IsPromoted">True if the promotion has begun.</param>
/// <param name="Position">The owner's count of snapshots, or null if it has sent none.</param>
/// <param name="IsBeforeShutdown">True if this machine was shut down in order, and has got no copy since.</param>
public sealed record GoodCopy(
    ulong Epoch, string Snapshot, long FreshMs, bool IsPromoted = false, string? Position = null,
    bool IsBeforeShutdown = false);
