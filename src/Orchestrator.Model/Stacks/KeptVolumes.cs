using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Lets slots keep their volumes when the usual names of these change, so that they do not begin empty. This
/// happens when a service gets or loses <c>x-orc-identity: stable</c>, and after a rename.</summary>
public static class KeptVolumes
{
    /// <summary>Sets <see cref="MountSpec.KeptVolumes"/> in a spec before it is applied.</summary>
    public static void Resolve(ClusterState state, StackSpec stack)
    {
        foreach (var service in stack.Services)
            foreach (var mount in service.Container.Mounts)
            {
                mount.KeptVolumes.Clear();
                if (service.Mode != ServiceMode.Global && mount is { External: false, SharedVolume: false }
                    && mount.KindOf() == MountKind.Volume
                    && VolumeNames.Of(stack.Name, mount) is { } common && !TextTemplate.IsTemplate(common))
                    mount.KeptVolumes.Add(Find(state, stack.Name, service, mount, common));
            }
        RenamedMounts.Resolve(state, stack);
        SidecarMounts.Resolve(stack);
    }

    private static Dictionary<int, string> Find(
        ClusterState state, string stack, ServiceSpec spec, MountSpec mount, string common)
    {
        var id = ServiceIds.Of(stack, spec.Name);
        var owned =
            from volume in state.Volumes.Values
            let name = volume.PresentName()
            where name.StartsWith(common, StringComparison.Ordinal)
            from copy in volume.Copies
            where copy.Filled || copy.Doubtful
            from user in copy.Users
            where user.ServiceId == id && (name == common || name == $"{common}.{user.Slot}")
            select (user.Slot, Volume: volume, Copy: copy);
        var newest = owned.GroupBy(o => o.Slot).Select(slot => slot.MaxBy(o =>
            (IsInUse(state.Services.GetValueOrDefault(id), o.Slot, o.Volume), o.Volume.Revision)));
        // Slots with a stable identity never share files, so only the first user of a copy can keep it.
        return newest.OrderBy(o => o.Slot).DistinctBy(o => (o.Volume.Name, o.Copy.NodeId))
            .Where(o => VolumeNames.Of(stack, StableIdentity.MountOf(spec, mount, o.Slot)) is { } usual
                && usual != o.Volume.PresentName() && !IsRestored(state, usual))
            .ToDictionary(o => o.Slot, o => o.Volume.Name);
    }

    private static bool IsInUse(Service? service, int slot, Volume volume) =>
        service is not null && VolumeNames.Pinning(service.Stack, service.Spec, slot).Contains(volume.Name);

    /// <summary>Returns whether a user has put files into the volume for a slot that has not used it yet.</summary>
    private static bool IsRestored(ClusterState state, string volume) =>
        state.Volumes.GetValueOrDefault(volume)?.Copies
        .Any(copy => copy is { Arrival.Length: > 0, Users.Count: 0, LeftBehind: false }) == true;
}
