using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>Changes the limits and the restart policy of a container's spec.</summary>
internal static class ContainerUpdate
{
    /// <exception cref="LocalRefusal">The new limits contradict each other.</exception>
    public static void Apply(UpdateLocalRequest changes, LocalSpec spec)
    {
        var limits = spec.Limits ??= new Resources();
        if (changes.HasNanoCpus)
            limits.NanoCpus = changes.NanoCpus;
        if (changes.HasMemoryBytes)
            limits.MemoryBytes = changes.MemoryBytes;
        if (changes.HasMemorySwapBytes)
            limits.MemorySwapBytes = changes.MemorySwapBytes;
        else if (limits.MemoryBytes == 0)
            // Remove the limit on memory with swap, too, because it has no meaning without a limit on memory.
            limits.MemorySwapBytes = 0;
        if (changes.HasMemoryReservationBytes)
            limits.MemoryReservationBytes = changes.MemoryReservationBytes;
        if (changes.HasPids)
            limits.Pids = changes.Pids;
        if (changes.HasCpusetCpus)
            limits.CpusetCpus = changes.CpusetCpus;
        if (changes.HasCpusetMems)
            limits.CpusetMems = changes.CpusetMems;
        if (changes.HasCpuShares)
            limits.CpuShares = changes.CpuShares;
        if (changes.HasBlkioWeight)
            limits.BlkioWeight = changes.BlkioWeight;
        spec.Restart = changes.Restart ?? spec.Restart;
        LocalChecks.Check(spec);
    }
}
