namespace Orchestrator.BuildContexts;

/// <summary>The place of a file's content: a file of the context's directory, or a part of a tar.</summary>
/// <param name="Path">The path in the context's directory; empty if the content is in the tar.</param>
public readonly record struct ContentPlace(byte[] Path, long Offset, long Length);
