namespace Orchestrator.Local.UseCases;

/// <summary>The objects that a prune has removed.</summary>
/// <param name="Names">Their names, digests or ids.</param>
/// <param name="Bytes">The disk space that they took.</param>
internal sealed record Pruned(IReadOnlyList<string> Names, long Bytes);
