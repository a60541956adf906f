using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives a service with <c>volumes_from</c> the volumes of its owner's slot. The loader has copied only the
/// mounts, which mean other volumes if one of the two has a stable identity.</summary>
internal static class SidecarMounts
{
    // An owner can itself be a sidecar, so each round passes a volume one link further.
    private const int ChainMost = 16;

    public static void Resolve(StackSpec stack)
    {
        var links = (from sidecar in stack.Services
                     from link in sidecar.Container.VolumesFrom
                     let owner = stack.Services.FirstOrDefault(other => other.Name == link.Split(':')[0])
                     where owner is { Mode: not ServiceMode.Global } && owner != sidecar
                     select (sidecar, owner, link)).ToList();
        foreach (var (sidecar, owner, link) in links.Take(ChainMost).SelectMany(_ => links))
            foreach (var mount in owner.Container.Mounts.Where(mount => mount.DriverOptions.Count == 0))
                if (VolumeNames.OfSlot(stack.Name, owner, mount, 1) is { } volume
                    && FindInherited(sidecar, mount, link) is { } own
                    && VolumeNames.OfSlot(stack.Name, sidecar, own, 1) != volume)
                    Keep(own, StableIdentity.AllSlots, volume);
    }

    // The loader copies no mount without a name, because the node usually finds its volume.
    private static MountSpec? FindInherited(ServiceSpec sidecar, MountSpec mount, string link)
    {
        var own = mount.Source.Length == 0 ? RenamedMounts.MountAt(sidecar, mount.Target)
            : sidecar.Container.Mounts.FirstOrDefault(each => each.Target == mount.Target);
        if (own is null || (own.Type, own.Source) != (mount.Type, mount.Source))
            return null;
        own.ReadOnly |= mount.Source.Length == 0 && link.EndsWith(":ro", StringComparison.Ordinal);
        return own;
    }

    private static void Keep(MountSpec mount, int slot, string volume)
    {
        mount.KeptVolumes.Clear();
        mount.KeptVolumes[slot] = volume;
    }
}
