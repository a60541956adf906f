using Orchestrator.Engine.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Agent.Volumes;

/// <summary>Translates a service's mount of a volume for the engine.</summary>
internal static class ContainerVolumes
{
    /// <param name="name">Null for a volume that is removed with its container.</param>
    /// <param name="arrival">Null unless the files must be on this node already.</param>
    public static VolumeMount Of(string? name, MountSpec mount, string? arrival) =>
        new VolumeMount(name, mount.Target, mount.ReadOnly, mount.Subpath)
        {
            Source = mount.DriverOptions.Count > 0 ? VolumeSource.Of(mount.DriverOptions) : null,
            OfCluster = name is not null,
            Found = arrival is null ? null : new FoundVolume(arrival),
            IsLeftEmpty = mount.NoCopy,
            InPool = InPool(mount),
        };

    /// <summary>An external volume may have its standby from another stack, so it stays where it is.</summary>
    public static bool? InPool(MountSpec mount) => mount.Standby is not null ? true : mount.External ? null : false;
}
