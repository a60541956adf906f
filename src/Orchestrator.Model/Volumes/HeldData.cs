using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Templating;

namespace Orchestrator.Model.Volumes;

/// <summary>Knows the files that a service mounts, although the cluster has no record of them. Only the nodes can tell
/// who has them, so each apply asks.</summary>
public static class HeldData
{
    private const int MaxSlots = 100;

    /// <summary>Returns the paths that a service only reads, and its external volumes.</summary>
    public static IEnumerable<string> MountedBy(ServiceSpec spec) =>
        (spec.Mode == ServiceMode.Global ? [] : spec.Container?.Mounts ?? []).Select(NameOf).OfType<string>()
            .Where(name => !TextTemplate.IsTemplate(name));

    /// <summary>Returns the named volumes that a service makes if no node has them. Those of a preview always begin
    /// anew.</summary>
    public static IEnumerable<string> MadeBy(string stack, ServiceSpec spec) =>
        from mount in PreviewNames.IsPreview(stack) ? [] : spec.Container?.Mounts ?? []
        where spec.Mode != ServiceMode.Global || mount.SharedVolume
        where mount is { External: false, Source.Length: > 0 } && mount.KindOf() == MountKind.Volume
        from name in SlotsOf(spec).Select(slot => VolumeNames.OfSlot(stack, spec, mount, slot)).Distinct()
        where name is not null
        select name;

    internal static IEnumerable<int> SlotsOf(ServiceSpec spec) =>
        Enumerable.Range(1, Math.Clamp(spec.Replicas, 1, MaxSlots));

    /// <summary>Returns the data of a service that ties it. A record of the cluster outranks what an apply has found.
    /// </summary>
    /// <param name="volumes">The volumes that must be on the node of one slot.</param>
    internal static IEnumerable<DataHolders> Of(
        ClusterState state, string stack, ServiceSpec spec, IEnumerable<string>? volumes = null)
    {
        if (spec.Mode == ServiceMode.Global || state.Stacks.GetValueOrDefault(stack)?.Holders is not [_, ..] all)
            return [];
        var names = MountedBy(spec).Concat(volumes?.Where(name => !DataPaths.IsPath(name)) ?? []);
        return all.IntersectBy(names.ExceptShared(stack, spec), data => data.Name)
            .Where(data => !IsRecorded(state, data.Name));
    }

    /// <summary>Returns the holders on which the service may run.</summary>
    internal static IEnumerable<Node> NodesOf(ClusterState state, Service service, DataHolders data) =>
        data.NodeIds.Select(state.Nodes.GetValueOrDefault).OfType<Node>()
            .Where(node => NodeRules.Allows(service, node, state.Cluster));

    /// <summary>Returns whether a record has all files of this name.</summary>
    public static bool IsRecorded(ClusterState state, string name) => DataPaths.IsPath(name)
        ? JoinedPaths.RecordsAt(state, name, withInner: false).Any()
        : state.Volumes.ContainsKey(name) || VolumeRenames.Find(state.Volumes.Values, name) is not null;

    private static string? NameOf(MountSpec mount) => mount switch
    {
        { External: true } => mount.KindOf() == MountKind.Volume ? mount.Source : null,
        { ReadOnly: true, Files: null } => DataPaths.RecordOf(mount),
        _ => null,
    };
}
