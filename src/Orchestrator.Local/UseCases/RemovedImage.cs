namespace Orchestrator.Local.UseCases;

/// <summary>The effect of removing an image by a name.</summary>
/// <param name="Untagged">The removed names.</param>
/// <param name="Digest">The removed image, or null if it stays because it has other names.</param>
internal sealed record RemovedImage(IReadOnlyList<string> Untagged, string? Digest);
