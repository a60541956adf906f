using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Standbys;

/// <summary>The parts of an agent that volumes with a standby need.</summary>
internal sealed record StandbyParts(ContainerEngine Engine, TimeProvider Time, ILogger Logger)
{
    public VolumeStore Volumes => Engine.Volumes;

    public SnapshotStore Snapshots => Engine.Volumes.Snapshots;

    public required Func<Credentials> Identity { get; init; }

    /// <summary>Returns the time of this machine, and a time that the cluster has surely reached.</summary>
    public required Func<AnswerTime> Now { get; init; }

    public required Func<ImagePull, CancellationToken, Task> Pull { get; init; }

    public LeaseGrants Grants { get; init; } = new LeaseGrants(() => default, () => 0);

    /// <summary>Returns false if the leader's orders may be outdated.</summary>
    public Func<bool> IsLed { get; init; } = () => true;

    /// <summary>Gets the names of volumes whose standby has extended the lease, and its new start.</summary>
    public Action<IEnumerable<string>, long> Extend { get; init; } = (_, _) => { };

    public OwnerPositions Positions { get; } = new OwnerPositions(Engine.Volumes);

    /// <summary>Returns the message of a failure, or null. No trouble with a standby may end the agent.</summary>
    public static async Task<string?> TryAsync(Func<Task> work)
    {
        try
        {
            await Task.Run(work);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is OperationCanceledException or EndOfStreamException ? "the other node does not answer"
                : e.Message;
        }
    }
}
