using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Leads the mounts that use the new name of a volume to its files.</summary>
public static class RenamedMounts
{
    public static void Resolve(ClusterState state, StackSpec stack)
    {
        foreach (var volume in state.Volumes.Values.Where(volume => volume.KnownAs.Length > 0))
            foreach (var slot in volume.Slots())
                foreach (var service in stack.Services.Where(service => service.Container is not null))
                    Resolve(stack.Name, service, slot, volume);
    }

    /// <summary>Returns the mount at a path, and adds one if only the image declares a volume there.</summary>
    internal static MountSpec MountAt(ServiceSpec service, string target)
    {
        if (service.Container.Mounts.FirstOrDefault(known => known.Target == target) is not { } mount)
            service.Container.Mounts.Add(mount = new MountSpec { Type = MountType.Volume, Target = target });
        return mount;
    }

    private static void Resolve(string stack, ServiceSpec service, int slot, Volume volume)
    {
        foreach (var path in service.Container.UnnamedVolumes)
            if (VolumeNames.OfSlot(stack, service.Name, slot, path) == volume.KnownAs)
                MountAt(service, path).KeptVolumes[slot] = volume.Name;
        foreach (var mount in service.Container.Mounts.Where(mount => mount.DriverOptions.Count == 0))
        {
            if (VolumeNames.OfSlot(stack, service, mount, slot) != volume.KnownAs)
                continue;
            var isCommon = VolumeNames.OfSlot(stack, service, mount, int.MaxValue) == volume.KnownAs;
            mount.KeptVolumes[isCommon ? StableIdentity.AllSlots : slot] = volume.Name;
        }
    }
}
