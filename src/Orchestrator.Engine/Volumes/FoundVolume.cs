namespace Orchestrator.Engine.Volumes;

/// <summary>Identifies the data that a volume must already contain. If the data is missing or older, the container does
/// not start, because it would work with the wrong files.</summary>
/// <param name="Arrival">The name of the copy, if this machine received the data from another node or a backup. It is
/// empty if the data was created on this machine.</param>
public sealed record FoundVolume(string Arrival);
