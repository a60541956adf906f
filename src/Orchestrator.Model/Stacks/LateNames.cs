using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Lets an anonymous volume keep its files when the compose file gives it a name.</summary>
public static class LateNames
{
    /// <summary>Returns the renames that an apply needs. Several slots cannot become one volume, so they get none.
    /// </summary>
    public static List<Operation> Find(ClusterState state, StackSpec stack)
    {
        if (PreviewNames.IsPreview(stack.Name))
            return [];
        var renames =
            from spec in stack.Services
            let known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))
            where known is { Removing: false, Spec: { Mode: ServiceMode.Replicated, Replicas: <= 1 } }
            from old in MountedData.Of(stack.Name, known.Spec, 1)
            where state.Volumes.GetValueOrDefault(old.Volume) is { KnownAs: "" } volume && volume.IsUnnamed()
            from mount in spec.Container.Mounts
            where mount is { External: false, Subpath: "" } && mount.KindOf() == MountKind.Volume
                && DataPaths.Normalize(mount.Target) == old.Target
            let name = VolumeNames.OfSlot(stack.Name, spec, mount, 1)
            where name is not null && !VolumeNames.IsOfSlot(name) && !HeldData.IsRecorded(state, name)
            select new RenameVolume { Name = old.Volume, To = name };
        return
        [
            .. renames.GroupBy(rename => rename.To).Where(same => same.Count() == 1)
                .Select(only => new Operation { RenameVolume = only.Single() }),
        ];
    }
}
