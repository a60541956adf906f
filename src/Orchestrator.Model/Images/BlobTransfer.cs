namespace Orchestrator.Model.Images;

/// <summary>A node that receives a blob, or has received it lately.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Number">A number that grows with each node that asks for the blob.</param>
/// <param name="Image">The image for which the node needs it.</param>
/// <param name="Source">The node from which it reads the blob, or null if it downloads the blob from a
/// registry.</param>
/// <param name="StartedMs">The time of the last request.</param>
public sealed record BlobTransfer(string NodeId, long Number, string Image, string? Source, long StartedMs)
{
    /// <summary>True if the node has the whole blob.</summary>
    public bool IsComplete { get; init; }
}
