using Orchestrator.Cli.Migrating.Docker;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>A mount of data, with the stack and the workload that have it.</summary>
/// <param name="Slot">The number of its container among those of the workload.</param>
internal sealed record DataUse(DockerStack Stack, Workload Workload, DataMount Mount, int Slot)
{
    /// <summary>True if the workload's replicas have different data at this path, which only their slots tell apart.
    /// </summary>
    public bool IsOfSlot => !Workload.Spec["Mode"]["Global"].Exists && Workload.Present.SelectMany(DataMount.Of)
        .Any(other => other.Target == Mount.Target && other.Source != Mount.Source);
}
