using Orchestrator.Model.Backups;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the new mounts that would be empty, although their author expects files there.</summary>
/// <param name="after">The state after the change.</param>
internal sealed class EmptyMountChecks(StackChange stack, ClusterState after)
{
    private const long MonthMs = 30 * 86_400_000L;

    public IEnumerable<ChangeFinding> Find() => stack.IsReturn ? []
        : stack.Services.SelectMany(each => OfDistant(each).Concat(OfExternal(each)).Concat(OfBackups(each.After)))
            .Concat(new FoundVolumeChecks(stack, after).Find()).Concat(new CopyChecks(stack, after).Find());

    /// <summary>Returns the nodes that have the files of a mount, as far as the constraints of a service allow them.
    /// Services that constraints keep apart mean a directory each.</summary>
    public static List<Node> FindSources(ClusterState state, string stack, ServiceSpec spec, string name)
    {
        var records = DataPaths.IsPath(name) ? JoinedPaths.RecordsAt(state, name, withInner: false) : [];
        var copies = records.SelectMany(volume => volume.Copies).Where(copy => !copy.LeftBehind).ToList();
        var ids = copies.Exists(copy => !copy.IsOnlyHere()) ? [] : copies.Where(copy => copy.Filled)
            .Select(copy => copy.NodeId)
            .Union(HeldData.Of(state, stack, spec).Where(data => data.Name == name).SelectMany(data => data.NodeIds));
        var service = new Service { Spec = spec };
        return
        [
            .. ids.Select(state.Nodes.GetValueOrDefault).OfType<Node>()
                .Where(node => NodeRules.Allows(service, node, state.Cluster)),
        ];
    }

    private IEnumerable<string> NamesOf(ServiceSpec? spec) =>
        spec is null ? [] : JoinedPaths.MountedBy(stack.Name, spec, 1).Union(HeldData.MountedBy(spec));

    private IEnumerable<ChangeFinding> OfDistant(ServiceChange service) =>
        from name in NamesOf(service.After).Except(NamesOf(service.Before?.Spec))
        where DataPaths.IsPath(name)
        let own = VolumeNames.Tying(stack.Name, service.After, 1).Where(volume => volume != name)
            .SelectMany(volume => after.Volumes.GetValueOrDefault(volume)?.Copies ?? [])
            .Where(copy => !copy.LeftBehind && copy.IsOnlyHere()).Select(copy => copy.NodeId).ToList()
        let sources = FindSources(after, stack.Name, service.After, name)
        where own.Count > 0 && sources.Count > 0 && !sources.Exists(node => own.Contains(node.Id))
        select stack.Create(
            FindingKind.EmptyMount, service.After.Name, name,
            $"service {service.After.Name} would not get the files that {sources[0].Hostname} has in "
            + $"{MountedData.Describe(name)}, because its other data is on another node",
            $"take that data there with `orc volume move VOLUME {sources[0].Hostname}`").Identify("distant");

    // Docker's tools call each volume external, and mean that a missing one is made.
    private IEnumerable<ChangeFinding> OfExternal(ServiceChange service) =>
        from name in stack.Put is { Holders: not null, Parts.Count: 0 } ? HeldData.MountedBy(service.After) : []
        where !DataPaths.IsPath(name) && !NamesOf(service.Before?.Spec).Contains(name) && !IsKnown(name)
        select stack.Create(
            FindingKind.MissingVolume, service.After.Name, name,
            $"no node has the external volume {name}, so service {service.After.Name} would begin with an empty one",
            "compare its name with `orc volume ls`; for a new volume, leave `external` out").Identify("unknown");

    private IEnumerable<ChangeFinding> OfBackups(ServiceSpec spec) =>
        from volume in IsSoonAfterRestore() ? VolumeNames.Tying(stack.Name, spec, 1) : []
        let backup = StoredNames.FindUnknown(after.Cluster!, volume)
        where backup is not null && !after.Volumes.ContainsKey(volume)
        select stack.Create(
            FindingKind.OtherData, spec.Name, volume,
            $"service {spec.Name} would begin empty, although {MountedData.Describe(volume)} has the backup {backup}",
            $"to keep the data, first run `orc volume restore {volume} FILE --node NODE` with that backup")
            .Identify("backup");

    // Much later, a volume of that name is new data.
    private bool IsSoonAfterRestore() => after.Cluster is { UnknownBackups.Count: > 0, Ancestors: [.., var lost] }
        && after.Stacks.GetValueOrDefault(stack.Name)?.UpdatedMs < lost.UntilMs + MonthMs;

    // Another stack may be about to make the volume.
    private bool IsKnown(string volume) => HeldData.IsRecorded(after, volume)
        || stack.Put!.Holders.Data.Any(data => data.Name == volume)
        || after.Services.Values.Any(other => other.Spec.Container.Mounts
            .Any(mount => !mount.External && VolumeNames.Of(other.Stack, mount) == volume));
}
