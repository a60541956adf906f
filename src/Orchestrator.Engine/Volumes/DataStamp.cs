namespace Orchestrator.Engine.Volumes;

/// <summary>The identity that the cluster has given to the files of a volume or a path. The engine only keeps it.
/// </summary>
public sealed record DataStamp(string Id, ulong Generation, IReadOnlyList<string> Lineage);
