using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Model;

namespace Orchestrator.Agent.Nfs;

/// <summary>Holds the parts of the agent that the NFS servers of this node use.</summary>
/// <param name="Directory">Has a folder for each server, and does not outlive a reboot.</param>
internal sealed record NfsParts(
    string Directory, string Hostname, ContainerEngine Engine, NfsLinks Links, TimeProvider Time, ILogger Logger)
{
    public required Func<ImagePull, Action<string>, CancellationToken, Task<StoredImage>> Pull { get; init; }

    /// <summary>Returns the time at which the lease of a volume has begun, or 0 if it has none.</summary>
    public required Func<string, long> LeaseFromMs { get; init; }
}
