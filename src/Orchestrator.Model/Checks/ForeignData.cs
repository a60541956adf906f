using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Data that a service of another stack has written, and that a new mount of the applied stack resembles.
/// </summary>
/// <param name="Stack">The stack that has written it. It may have been removed.</param>
/// <param name="Heir">The new service, whose mount <paramref name="Empty"/> would begin without files.</param>
internal sealed record ForeignData(
    WrittenData Data, string Stack, ProjectTrace Project, ServiceSpec Heir, MountedData Empty)
{
    public static IEnumerable<ForeignData> Find(StackChange stack)
    {
        var fresh = stack.Services.Where(service => service.Before is null).Select(service => service.After).ToList();
        if (!fresh.Exists(spec => EmptyMountsOf(stack, spec, 1).Any()))
            return [];
        return from data in WrittenData.Index(stack.State).SelectMany(records => records)
               let other = ServiceIds.StackOf(data.User.ServiceId)
               where other != stack.Name && data.Copy is { LeftBehind: false, CopiedTo: "" }
               from spec in fresh
               where UseRecords.IsAsked(spec, data.User)
               from mount in EmptyMountsOf(stack, spec, data.Slot)
               where HasSamePlace(data, other, spec, mount) || HasSameKey(data, other, stack.Name, mount)
               let project = FindProject(stack.State, other, data.Volume)
               where project is not null
               select new ForeignData(data, other, project, spec, mount);
    }

    /// <summary>Asks the node. Files that an image has brought are no data, but a database always is.</summary>
    public bool HasFiles(ChangeFacts facts) => !facts.HasNoFiles(Data.Volume.Name, Data.Copy.NodeId)
        && (DatabaseFiles.IsDatabase(Heir, Empty) || !facts.IsUnchanged(Data.Volume.Name, Data.Copy));

    private static IEnumerable<MountedData> EmptyMountsOf(StackChange stack, ServiceSpec spec, int slot) =>
        from mount in MountedData.Of(stack.Name, spec, slot)
        where mount.IsWritable && VolumeNames.Pinning(stack.Name, spec, slot).Contains(mount.Volume)
        where !HeldData.IsRecorded(stack.State, mount.Volume)
            && !stack.Put!.FoundPaths.Any(found => found.Path == mount.Volume)
            && stack.Put.Holders?.Data.Any(held => held.Name == mount.Volume) != true
        select mount;

    private static bool HasSamePlace(WrittenData data, string other, ServiceSpec spec, MountedData mount) =>
        data.User.ServiceId == ServiceIds.Of(other, spec.Name) && data.User.Targets.Contains(mount.Target);

    private static bool HasSameKey(WrittenData data, string other, string stack, MountedData mount) =>
        mount.Volume.StartsWith($"{stack}_", StringComparison.Ordinal)
        && data.Volume.PresentName() == other + mount.Volume[stack.Length..];

    private static ProjectTrace? FindProject(ClusterState state, string stack, Volume volume)
    {
        if (state.Stacks.GetValueOrDefault(stack) is { } known)
            return known is { Preview: null, RenamedTo: "" } ? ProjectTraces.Of(known) : null;
        return volume.Stack == stack ? volume.Project : null;
    }
}
