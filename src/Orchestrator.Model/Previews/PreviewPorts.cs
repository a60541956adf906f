using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Services;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Previews;

/// <summary>Moves the published ports of previews out of the way of real stacks.</summary>
internal static class PreviewPorts
{
    // Linux gives outgoing connections the ports below these.
    public const int First = 61_000, Last = 64_999;

    /// <summary>Follows an operation in the same change, so that no node sees a port with two services.</summary>
    public static Refusal? GiveWay(Draft draft, Operation operation)
    {
        if (operation is not ({ PutStack: not null } or { SteerRollout: not null } or { SetRollout.RollsBack: true }))
            return null;
        var holders = draft.Services.Where(service => service is { Removing: false, Spec.Ports.Count: > 0 })
            .ToLookup(service => PreviewNames.IsPreview(service.Stack));
        var real = holders[false].SelectMany(service => service.Spec.Ports).ToLookup(port => port.Published);
        foreach (var service in holders[true].OrderBy(service => service.Id, StringComparer.Ordinal))
            foreach (var port in service.Spec.Ports.Where(own => real[own.Published].Any(p => Ports.Overlap(p, own))))
                if (Move(draft, draft.Service(service.Id)!, port) is { } refusal)
                    return refusal;
        return null;
    }

    private static Refusal? Move(Draft draft, Service service, PortSpec port)
    {
        var (spec, stack) = (service.Spec.Clone(), draft.Stack(service.Stack)!.Clone());
        var number = FindFree(draft, port.Protocol);
        // The next apply and the shown addresses take the number from the stack's spec.
        var listed = stack.Spec.Services.Where(each => each.Name == service.Name).SelectMany(each => each.Ports);
        foreach (var same in spec.Ports.Concat(listed).Where(port.Equals))
            same.Published = number;
        draft.Amend(stack);
        return ServiceChanges.Put(draft, service.Stack, spec);
    }

    /// <summary>Returns 0 if all ports are taken, which leaves the port unpublished.</summary>
    private static int FindFree(Draft draft, Protocol protocol)
    {
        var cluster = ClusterPorts.Of(draft.Cluster);
        var taken = draft.Services.SelectMany(PublishedPorts.HeldBy).Where(port => port.Protocol == protocol);
        return Enumerable.Range(First, Last - First + 1).Except(taken.Select(port => port.Published))
            .FirstOrDefault(number => cluster.UserOf(protocol, number) is null);
    }
}
