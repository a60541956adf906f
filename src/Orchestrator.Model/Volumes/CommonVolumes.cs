using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Keeps the replicas of a service on the node of the volume or path that they all mount, so that they see
/// the same files, as with Compose.</summary>
internal static class CommonVolumes
{
    /// <summary>Returns the volumes and paths that keep all replicas of the service on one node.</summary>
    public static IEnumerable<string> Of(ClusterState state, string stack, ServiceSpec spec) =>
        VolumeNames.Local(stack, spec, 1).Intersect(VolumeNames.Local(stack, spec, 2)).Where(name => Joins(spec, name)
            && state.Volumes.GetValueOrDefault(name)?.Copies.Any(copy => !copy.IsOnlyHere()) != true);

    /// <summary>Returns whether a new slot uses the copy that other slots of its service have. The slots of a stable
    /// identity keep their data apart, and each node gets a file of the project by itself.</summary>
    public static bool Joins(ServiceSpec spec, string volume) =>
        spec is { Mode: ServiceMode.Replicated, StableIdentity: false } && !spec.Container.Mounts.Any(mount =>
            mount.Files?.Delivery == Delivery.WritableFile && DataPaths.Of(mount) == volume);

    /// <summary>Returns the copies of a volume that the service's replicas use. There are several only if a release
    /// before 0.8.0 has placed them, or if the service has had a stable identity.</summary>
    public static List<VolumeCopy> CopiesOf(ClusterState state, string serviceId, ServiceSpec spec, string volume) =>
    [
        .. from copy in state.Volumes.GetValueOrDefault(volume)?.Copies ?? []
           where copy.Users.Any(user => user.ServiceId == serviceId && UseRecords.IsAsked(spec, user))
           select copy,
    ];
}
