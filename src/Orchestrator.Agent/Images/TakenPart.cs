namespace Orchestrator.Agent.Images;

/// <summary>A part that is copied now.</summary>
/// <param name="part">The part.</param>
/// <param name="takenAt">The timestamp of the begin.</param>
internal sealed class TakenPart(BlobPart part, long takenAt)
{
    public BlobPart Part => part;

    public long TakenAt => takenAt;

    /// <summary>Cancelled when another node takes over the part. It is never disposed, because without a timer it holds
    /// no resources.</summary>
    public CancellationTokenSource Released { get; } = new();
}
