namespace Orchestrator.Model.Specs;

/// <summary>Reads <c>x-orc-shared</c> of named volumes in specs.</summary>
public static class SharedVolumeSpecs
{
    /// <summary>A server with a standby pauses after this time without a confirmation of its node. A pause harms less
    /// than a stop, so this is the shortest lease, which fits each <c>max_loss</c>.</summary>
    public const long LeaseMs = StableIdentity.FenceAfterMsMin;

    /// <summary>Stands for an NFS server among the writers of a volume, so that a failover awaits its lease.</summary>
    public static ServiceSpec ServerSpec { get; } = new ServiceSpec
    {
        Name = "its NFS server", HasLease = true, FenceAfterMs = LeaseMs,
        Container = new ContainerSpec { StopGracePeriodMs = 1 },
    };

    public static bool HasSharedVolume(this ServiceSpec spec) =>
        spec.Container is { Mounts.Count: > 0 } container && container.Mounts.Any(mount => mount.SharedVolume);
}
