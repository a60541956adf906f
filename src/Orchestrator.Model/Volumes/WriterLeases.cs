using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Gives a lease to the only replica that writes to a file server. A node that has lost the servers may still
/// reach the files, so its replica must have ended before the successor starts.</summary>
public static class WriterLeases
{
    /// <summary>Returns whether a service expects to be alone with its files. A written start-first says that it does
    /// not, but a database must be. One with a volume on its node's disk gets no successor elsewhere.</summary>
    public static bool IsOnlyWriter(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.Replicated, VolumeOverlap: false, Job: null } && spec.MaxReplicas() == 1
        && !spec.Container.Mounts.Any(mount =>
            mount is { Source.Length: > 0, SharedVolume: false } && mount.KindOf() == MountKind.Volume)
        && (SoleUse.IsNeededBy(spec) || (spec.Update is not { BlueGreen: true }
            && (spec.Update?.Order != RolloutOrder.StartFirst || DatabasePaths.AreWrittenBy(spec))));

    /// <summary>Returns whether the spec alone shows the need. Only a node knows the file system of a path.</summary>
    public static bool IsNeededBy(ServiceSpec spec) => spec.Container?.Mounts
        .Any(mount => !mount.ReadOnly && mount.KindOf() is MountKind.RemoteVolume or MountKind.SharedPath) == true
        && IsOnlyWriter(spec);

    /// <summary>Records the lease in the replica's own spec, which its node and the leader both read.</summary>
    internal static void Note(Draft draft, Replica replica)
    {
        if (draft.Level >= FormatLevel.Eighth)
            Grant(draft, replica);
    }

    /// <summary>Gives the present replicas their leases when the cluster reaches the eighth format level.</summary>
    internal static void NoteAll(Draft draft)
    {
        foreach (var replica in draft.Services.SelectMany(service => draft.ReplicasOf(service.Id).All).ToList())
            Grant(draft, replica);
    }

    private static void Grant(Draft draft, Replica replica)
    {
        if (!replica.IsLive() || !replica.IsPlaced() || replica.Spec.IsFenced()
            || draft.Service(replica.ServiceId) is not { Run: null } service
            || !(replica.Observed.HasLease || IsNeededBy(PlacementRules.For(service, replica))))
            return;
        var next = replica.Copy();
        next.Spec = new ServiceSpec(replica.Spec) { HasLease = true };
        draft.Put(next);
    }
}
