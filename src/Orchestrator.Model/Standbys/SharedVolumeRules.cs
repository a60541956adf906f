using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Standbys;

/// <summary>Checks the volumes with <c>x-orc-shared</c>, and their services.</summary>
public static class SharedVolumeRules
{
    /// <summary>Returns the reason why the service cannot have this mount, or null if it can.</summary>
    public static string? Error(string stack, ServiceSpec service, MountSpec mount) =>
        mount.SharedVolume && FindMisuse(stack, service, mount) is { } misuse
            ? $"x-orc-shared of volume {mount.Source} {misuse}" : null;

    public static IEnumerable<string> Errors(StackSpec stack, ClusterState state) =>
        from service in stack.Services
        from mount in service.Container.Mounts
        where mount.SharedVolume
        let error = Error(stack.Name, service, mount)
            ?? FindSplit(state, VolumeNames.OfSlot(stack.Name, service, mount, 1)!)
        where error is not null
        select $"service {service.Name}: {error}";

    private static string? FindMisuse(string stack, ServiceSpec service, MountSpec mount) =>
        mount.Ephemeral ? "excludes x-orc-ephemeral, with which each node has files of its own"
        : mount.KindOf() != MountKind.Volume || VolumeNames.Of(stack, mount) is not { } name
            ? "needs a named volume without driver_opts"
        : TextTemplate.IsTemplate(name) ? "needs a name that is the same for each replica"
        : !mount.ReadOnly && DatabasePaths.Contains(service, mount.Target)
            && DatabasePaths.IsDataDirectory(service, DataPaths.Normalize(mount.Target))
            ? $"is refused for the database in {mount.Target}, because a second server would destroy its files; "
                + "x-orc-standby lets a database continue on another node"
        : null;

    // Rivals are left to the replicas, which wait for a choice. A restored cluster must be able to apply its stacks.
    private static string? FindSplit(ClusterState state, string name) =>
        SharedVolumes.FindCopies(state.Volumes.GetValueOrDefault(name)) is [var first, _, ..]
        && !state.Volumes[name].RivalsOf(first).Any() ? PrimaryPlaces.DescribeSplit(name) : null;
}
