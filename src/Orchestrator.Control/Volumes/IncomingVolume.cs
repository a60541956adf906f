using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>A volume that gets new files by a <see cref="VolumeSwitch"/>.</summary>
/// <param name="SendAsync">Brings the files to the node, and returns their sum.</param>
internal sealed record IncomingVolume(
    RestorePlace Place, Func<SwitchPart, CancellationToken, Task<VolumeSum>> SendAsync)
{
    /// <summary>The room that the files need, or 0 if only their source knows that.</summary>
    public long NeededBytes { get; init; }

    /// <summary>Waiting replicas show this text while the present copy is held.</summary>
    public string Reason { get; init; } = "is being restored";
}
