using Orchestrator.Model.Findings;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds services that may start away from their files because of <c>x-orc-shared</c> or
/// <c>x-orc-ephemeral</c>, or that would return to older ones without the key.</summary>
internal sealed class UntiedChecks(StackChange stack, ChangeFacts facts)
{
    private ClusterState State => stack.State;

    public IEnumerable<ChangeFinding> Find() =>
        stack.Services.SelectMany(service => OfAddedKeys(service).Concat(OfRemovedKeys(service)));

    /// <summary>Finds databases that a drain or a constraint takes from the only nodes with their files.</summary>
    public static IEnumerable<ChangeFinding> OfMoves(ClusterState before, ClusterState after, ChangeFacts facts) =>
        from service in after.Services.Values
        where service is { Removing: false, Run: null } && before.Services.ContainsKey(service.Id)
        from replica in before.ReplicasOf(service.Id).All.Where(replica => replica.IsLive())
        where Takes(before, service.Id, replica.NodeId) && !Takes(after, service.Id, replica.NodeId)
        from mount in UntiedMount.Of(service.Stack, service.Spec)
        where mount is { IsShared: true, IsDatabase: true }
        let targets = after.Nodes.Values.Where(node => Takes(after, service.Id, node.Id)).ToList()
        let lacking = targets.FindAll(node => facts.HasNoFiles(mount.Data.Volume, node.Id))
        where facts.HasFiles(mount.Data.Volume, replica.NodeId) && lacking.Count > 0
        let kind = lacking.Count == targets.Count ? FindingKind.OtherData : FindingKind.UntiedData
        select OfLacking(kind, service.Stack, service.Name, mount, before.Nodes[replica.NodeId].Hostname, lacking[0]);

    private static bool Takes(ClusterState state, string serviceId, string nodeId) =>
        state.Nodes.GetValueOrDefault(nodeId) is { Availability: not Availability.Drain } node
        && NodeRules.Allows(state.Services[serviceId], node, state.Cluster);

    private static ChangeFinding OfLacking(
        FindingKind kind, string stack, string service, UntiedMount mount, string home, Node lacking) =>
        new ChangeFinding(
            kind, mount.Data.Volume,
            $"x-orc-shared lets the database {service} start on {lacking.Hostname}, which is missing the files that "
            + $"{home} has in {mount.Data.Describe()}",
            $"to keep the data, leave the key out, and run `orc volume move {mount.Data.Volume} NODE --stop`")
        {
            Stack = stack, Service = service,
        }.Identify(mount.Key);

    private IEnumerable<ChangeFinding> OfAddedKeys(ServiceChange service) =>
        UntiedMount.Of(stack.Name, service.After).Except(UntiedMount.Of(stack.Name, service.Before?.Spec))
            .Where(mount => CopiesOf(mount).TrueForAll(copy => copy.IsOnlyHere()))
            .Select(mount => FindRisk(service.After, mount) ?? FindUntied(service.After, mount))
            .OfType<ChangeFinding>();

    private ChangeFinding? FindRisk(ServiceSpec spec, UntiedMount mount)
    {
        if (mount is not { IsShared: true, IsDatabase: true })
            return null;
        var path = mount.Data.Volume;
        var allowed = State.Nodes.Values.Where(node => NodeRules.Asks(spec, node, State.Cluster)).ToList();
        var lacking = allowed.FindAll(node => facts.HasNoFiles(path, node.Id)
            || State.Volumes.GetValueOrDefault(path)?.On(node.Id)?.LeftBehind == true);
        var home = FindWritten(mount) is { } copy ? FindingText.HostnameOf(State, copy)
            : allowed.Except(lacking).FirstOrDefault(node => facts.HasFiles(path, node.Id))?.Hostname;
        return home is null || lacking.Count == 0 ? null
            : OfLacking(FindingKind.OtherData, stack.Name, spec.Name, mount, home, lacking[0]);
    }

    // A database that has no files yet will write some, and nobody asks again before it moves.
    private ChangeFinding? FindUntied(ServiceSpec spec, UntiedMount mount)
    {
        var written = FindWritten(mount);
        if (!mount.IsDatabase && (written is null || State.Volumes[mount.Data.Volume].Copies.All(IsOfOtherStacks)))
            return null;
        var place = written is null ? "" : $" on {FindingText.HostnameOf(State, written)}";
        return stack.Create(
            FindingKind.UntiedData, spec.Name, mount.Data.Volume,
            $"{mount.Key} lets service {spec.Name} start on another node, without its files in "
            + $"{mount.Data.Describe()}{place}",
            mount.IsShared ? "leave the key out, unless something keeps this path equal on all nodes"
                : "leave the key out, unless these files may be lost").Identify(mount.Key);
    }

    private bool IsOfOtherStacks(VolumeCopy copy) => copy.Users.Count > 0
        && !copy.Users.Any(user => user.ServiceId.StartsWith($"{stack.Name}/", StringComparison.Ordinal));

    private VolumeCopy? FindWritten(UntiedMount mount) => CopiesOf(mount).Find(copy => (copy.Filled || copy.Doubtful)
        && !facts.HasNoFiles(mount.Data.Volume, copy.NodeId)
        && (mount.IsDatabase || !facts.IsUnchanged(mount.Data.Volume, copy)));

    private List<VolumeCopy> CopiesOf(UntiedMount mount) =>
        [.. State.Volumes.GetValueOrDefault(mount.Data.Volume)?.Copies.Where(copy => !copy.LeftBehind) ?? []];

    // The record of a volume does not follow a replica that has moved under the key.
    private IEnumerable<ChangeFinding> OfRemovedKeys(ServiceChange service) =>
        from mount in UntiedMount.Of(stack.Name, service.Before?.Spec)
        from slot in State.ReplicasOf(service.Before!.Id).Slots
        where VolumeNames.Tying(stack.Name, service.After, slot.Key).Contains(mount.Data.Volume)
        let copy = State.Volumes.GetValueOrDefault(mount.Data.Volume)?.Of(service.Before!.Id, slot.Key)
        let last = slot.Value.All.LastOrDefault(replica => replica.Observed?.StartedMs > 0)
        where copy?.IsOnlyHere() == true && last is not null && last.NodeId != copy.NodeId
            && State.Nodes.ContainsKey(last.NodeId) && !facts.HasNoFiles(mount.Data.Volume, last.NodeId)
        select OfReturn(service.After.Name, mount, copy, State.Nodes[last.NodeId]);

    private ChangeFinding OfReturn(string service, UntiedMount mount, VolumeCopy earlier, Node present) =>
        new ChangeFinding(
            FindingKind.UntiedData, mount.Data.Volume,
            $"without {mount.Key}, service {service} would return to its earlier files in {mount.Data.Describe()} on "
            + FindingText.HostnameOf(State, earlier),
            $"those that it has written since then stay on {present.Hostname}")
        {
            Stack = stack.Name, Service = service,
        }.Identify(present.Id);
}
