using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Checks volumes with <c>driver_opts</c>.</summary>
public static class DeviceVolumes
{
    public static IEnumerable<ChangeFinding> Warnings(StackSpec stack) =>
        from spec in stack.Services
        from mount in spec.Container.Mounts
        where spec.Mode != ServiceMode.Global && !mount.ReadOnly && mount.KindOf() == MountKind.BlockDevice
        select new ChangeFinding(
            FindingKind.Volumes, mount.Source,
            $"service {spec.Name}: volume {mount.Source} has driver_opts, so it gets no backups, and cannot move",
            "for both, mount the device on its node, and use its path");

    /// <summary>A node refuses such a mount only after the old replica has stopped.</summary>
    public static IEnumerable<ChangeFinding> Errors(ClusterState state, StackSpec stack) =>
        from spec in stack.Services
        from mount in spec.Container.Mounts
        where mount.DriverOptions.Count > 0
        let name = VolumeNames.Of(stack.Name, mount) ?? ""
        where state.Volumes.GetValueOrDefault(name)?.Copies.Any(copy => copy.Filled) == true
            && SentMounts.Current(state, stack.Name)
                .Any(old => old.DriverOptions.Count == 0 && VolumeNames.Of(stack.Name, old) == name)
        select new ChangeFinding(
            FindingKind.DeviceOverFiles, name,
            $"service {spec.Name}: volume {mount.Source} cannot get driver_opts, because a node has its files",
            $"give it another name, or copy it to a directory with `orc volume rename {name} PATH --stop`");
}
