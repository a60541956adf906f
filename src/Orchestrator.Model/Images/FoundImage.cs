namespace Orchestrator.Model.Images;

/// <summary>An image that a node has.</summary>
/// <param name="Image">The image.</param>
/// <param name="NodeId">The node.</param>
/// <param name="OtherNodeId">A node that has another image of the same name, or null if there is none.</param>
public sealed record FoundImage(NodeImage Image, string NodeId, string? OtherNodeId = null);
