using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds slots that would start away from their volumes without a name. Such a volume does not tie its slot,
/// so a drain, a constraint or the move of another volume leaves it behind.</summary>
internal sealed class UnnamedChecks(ClusterState before, ClusterState after, ChangeFacts facts)
{
    public IEnumerable<ChangeFinding> Find(ILookup<string, WrittenData> records) =>
        from ofService in records
        let old = before.Services.GetValueOrDefault(ofService.Key)
        let next = after.Services.GetValueOrDefault(ofService.Key)
        where old is not null && next is { Removing: false, Spec.Mode: not ServiceMode.Global }
            && !PreviewNames.IsPreview(next.Stack)
        from slot in ofService.Where(data => VolumeNames.IsOfSlot(data.Volume.Name)).GroupBy(data => data.Slot)
        from finding in FindingsOf(old, next, [.. slot.Where(data => IsLeft(old, next, data))])
        select finding;

    private bool IsLeft(Service old, Service next, WrittenData data) => UseRecords.IsAsked(next, data.User)
        && VolumeNames.Pinning(next.Stack, next.Spec, data.Slot).Except(Tying(next, data.Slot))
            .Contains(data.Volume.Name)
        && (NodeOf(before, old, data.Slot) == data.Copy.NodeId || IsApart(before, old, data.Slot))
        && !IsApart(after, next, data.Slot)
        && NodeOf(after, next, data.Slot) != CopyOf(after, next, data.Slot, data.Volume.Name)?.NodeId
        && !facts.IsEmpty(data.Volume.Name, data.Copy);

    // A slot whose other volumes are on several nodes cannot start, so only the move that unites them has a risk.
    private static bool IsApart(ClusterState state, Service service, int slot) => Tying(service, slot)
        .Select(name => CopyOf(state, service, slot, name)).OfType<VolumeCopy>().Where(copy => copy.IsOnlyHere())
        .DistinctBy(copy => copy.NodeId).Count() > 1;

    // Returns the node on which the slot's next replica would start, or null if it must choose a new one.
    private static string? NodeOf(ClusterState state, Service service, int slot)
    {
        var copy = Tying(service, slot).Select(name => CopyOf(state, service, slot, name))
            .FirstOrDefault(each => each?.IsOnlyHere() == true) ?? UseRecords.FindUnnamed(state, service, slot);
        return state.Nodes.GetValueOrDefault(copy?.NodeId ?? "") is { } node && Takes(state, service, node)
            ? node.Id : null;
    }

    private static bool Takes(ClusterState state, Service service, Node node) =>
        node.Availability != Availability.Drain && NodeRules.Allows(service, node, state.Cluster);

    private static VolumeCopy? CopyOf(ClusterState state, Service service, int slot, string volume) =>
        state.Volumes.GetValueOrDefault(volume)?.Of(service.Id, slot);

    private static IEnumerable<string> Tying(Service service, int slot) =>
        VolumeNames.Tying(service.Stack, service.Spec, slot);

    private IEnumerable<ChangeFinding> FindingsOf(Service old, Service next, List<WrittenData> left) =>
        from data in left
        let problem = $"{next.Id}.{data.Slot} would start without its data in volume {data.Volume.Name} on "
            + $"{FindingText.HostnameOf(before, data.Copy)}, because a volume without a name does not follow its "
            + "replica"
        let target = FindMeeting(old, next, data) ?? (left.Count == 1 ? FindTarget(old, next, data) : null)
        let remedy = target is not null
            ? $"to keep the data, first run `orc volume move {data.Volume.Name} {target.Hostname} --stop`"
            : $"to keep the data, first run orc volume rename {data.Volume.Name} {next.Stack}_NAME, and mount NAME"
        select new ChangeFinding(KindOf(next, data), data.Volume.Name, problem, remedy)
        {
            Stack = next.Stack, Service = next.Name, NodeId = data.Copy.NodeId,
        }.Identify(data.Copy.NodeId);

    // The files stay on their node, and many images have such a volume only for a cache.
    private static FindingKind KindOf(Service next, WrittenData data) =>
        MountedData.Of(next.Stack, next.Spec, data.Slot)
            .Exists(mount => mount.Volume == data.Volume.Name && DatabaseFiles.IsDatabase(next.Spec, mount))
            ? FindingKind.OtherData : FindingKind.AnonymousVolume;

    private Node? FindMeeting(Service old, Service next, WrittenData data) =>
        IsApart(before, old, data.Slot) ? after.Nodes.GetValueOrDefault(NodeOf(after, next, data.Slot) ?? "") : null;

    // The replica follows a move only to a node that it may use now.
    private Node? FindTarget(Service old, Service next, WrittenData data) => Tying(old, data.Slot).Any() ? null
        : before.Nodes.Values.Where(node => data.Volume.On(node.Id) is null && node.Status == NodeStatus.NodeReady)
            .Where(node => Takes(before, old, node) && Takes(after, next, after.Nodes[node.Id]))
            .MinBy(node => before.ReplicasOn(node.Id).Live);
}
