namespace Orchestrator.Model.Placement;

/// <summary>The answer of a node about a volume that is to move.</summary>
/// <param name="SizeBytes">The size of the files on the node that they leave.</param>
/// <param name="FreeBytes">The room that another node has for them. It is 0 if that is unknown.</param>
/// <param name="Problem">The reason why that node would refuse them.</param>
public sealed record VolumeRoom(long SizeBytes = 0, long FreeBytes = 0, string Problem = "");
