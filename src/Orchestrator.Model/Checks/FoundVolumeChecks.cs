using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.ProjectFiles;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>A replica goes to the node on which an apply has found its new volume. This finds the volumes for which
/// there is no such node, or more than one.</summary>
/// <param name="after">The state after the change.</param>
internal sealed class FoundVolumeChecks(StackChange stack, ClusterState after)
{
    // For Docker's tools, one name means another volume on each node.
    public IEnumerable<ChangeFinding> Find() =>
        from change in stack.Put is { Holders.Data.Count: > 0, Parts.Count: 0 } ? stack.Services : []
        let service = after.Services[ServiceIds.Of(stack.Name, change.After.Name)]
        let added = NamesOf(change.After).Except(NamesOf(change.Before?.Spec)).ToList()
        from slot in added.Count > 0 ? HeldData.SlotsOf(change.After) : []
        from finding in OfSlot(service, slot, added)
        select finding;

    private IEnumerable<string> NamesOf(ServiceSpec? spec) => spec is null ? []
        : HeldData.MountedBy(spec).Where(name => !DataPaths.IsPath(name)).Concat(HeldData.MadeBy(stack.Name, spec));

    private IEnumerable<ChangeFinding> OfSlot(Service service, int slot, List<string> added)
    {
        var own = VolumeNames.Tying(stack.Name, service.Spec, slot).ToList();
        var volumes = VolumeGroup.Of(after, service, own, slot).Volumes;
        var held = HeldData.Of(after, stack.Name, service.Spec, volumes).ToList();
        var allowed = after.Nodes.Values.Where(node => NodeRules.Allows(service, node, after.Cluster)).ToList();
        var nodes = allowed.FindAll(node => volumes.All(volume => MayHave(node, volume)) && held.TrueForAll(data =>
            data.NodeIds.Contains(node.Id) || (DataPaths.IsPath(data.Name) && !allowed.Exists(Holds(data)))));
        foreach (var data in held.Where(data => added.Contains(data.Name) && own.Contains(data.Name)))
            if (nodes.Count == 0)
                yield return OutOfReach(service, data);
            else if (nodes.Count > 1 && !HeldData.MountedBy(service.Spec).Contains(data.Name))
                yield return Ambiguous(service, data, nodes);
    }

    private static Predicate<Node> Holds(DataHolders data) => node => data.NodeIds.Contains(node.Id);

    private bool MayHave(Node node, string volume)
    {
        var copies = after.Volumes.GetValueOrDefault(volume)?.Copies.Where(copy => !copy.LeftBehind).ToList() ?? [];
        return copies.Count == 0 || copies.Exists(copy => copy.NodeId == node.Id || !copy.IsOnlyHere());
    }

    private ChangeFinding OutOfReach(Service service, DataHolders data)
    {
        var holders = NodeAnswers.Names(after.Nodes.Values.Where(node => data.NodeIds.Contains(node.Id)));
        return stack.Create(
            FindingKind.OtherData, service.Name, data.Name,
            $"service {service.Name} may begin without the files of volume {data.Name} on {holders}, because its "
            + "constraints or its other data keep it away",
            "let it run there with all its data, or give the volume another name").Identify("found");
    }

    private ChangeFinding Ambiguous(Service service, DataHolders data, List<Node> nodes) => stack.Create(
        FindingKind.OtherData, service.Name, data.Name,
        $"{NodeAnswers.Names(nodes)} each have files in volume {data.Name}, and service {service.Name} would get those "
        + "of any one",
        $"choose one with `deploy: {{placement: {{constraints: [node.hostname == {nodes[0].Hostname}]}}}}`")
        .Identify("several");
}
