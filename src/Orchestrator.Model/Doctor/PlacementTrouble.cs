using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds the change that gives a waiting replica a node.</summary>
internal static class PlacementTrouble
{
    private const string Label = "node.labels.";

    public static SlotTrouble Of(ClusterState state, Service service, SlotReplicas slot)
    {
        var waiting = slot.Newest!;
        var homes = VolumeNames.Pinning(service.Stack, waiting.Spec, waiting.Slot)
            .SelectMany(name => state.Volumes.GetValueOrDefault(name)?.Copies ?? []).Select(copy => copy.NodeId)
            .ToList();
        // The loss explains nothing if the replica could not run on that node either.
        var lost = homes.Concat(slot.All.Where(replica => replica.IsPlaced()).TakeLast(1).Select(r => r.NodeId))
            .Select(state.Nodes.GetValueOrDefault)
            .FirstOrDefault(node => SlotCheck.IsLost(node) && AskedSlots.Suits(service, node!, state.Cluster));
        if (lost is not null)
            return new SlotTrouble(waiting.Message, $"start {lost.Hostname} again") { Lost = lost };
        var drained = FindDrained(state, service, homes);
        var remedy = drained is { Status: NodeStatus.NodeReady } && homes.Count == 0
            ? $"run `orc node activate {drained.Hostname}`, or add a worker that suits the service"
            : RemedyFor(state, waiting, homes);
        return new SlotTrouble(waiting.Message, remedy) { Kind = RemedyKind.FindPlace, Drained = drained };
    }

    // A drain explains the trouble only if the replica could run nowhere else.
    private static Node? FindDrained(ClusterState state, Service service, List<string> homes) =>
        state.Nodes.Values.Where(node => homes.Count == 0 || homes.Contains(node.Id))
            .Where(node => AskedSlots.Suits(service, node, state.Cluster)).Take(2).ToList()
            is [{ Availability: Availability.Drain } only] ? only : null;

    private static string RemedyFor(ClusterState state, Replica waiting, List<string> homes)
    {
        var usable = state.Nodes.Values
            .Where(node => node is { Status: NodeStatus.NodeReady, Availability: Availability.Active }).ToList();
        var why = $"`orc why {waiting.ServiceId}.{waiting.Slot}` lists the nodes";
        if (usable.Count == 0)
            return "start, activate or add a worker";
        if (homes.Count > 0 && !usable.Exists(node => homes.Contains(node.Id)))
            return "start and activate the node that has its volume, or move or restore the volume";
        if (waiting.Spec.Constraints.Select(Constraint.Parse)
            .FirstOrDefault(rule => usable.TrueForAll(n => rule?.Allows(n, state.Cluster) == false)) is { } unmet)
            return $"{unmet}".Split("==", 2) is [var name, var value]
                && name.StartsWith(Label, StringComparison.Ordinal)
                ? $"run `orc node label NODE {name[Label.Length..]}={value}`, or change the constraint"
                : $"change the constraint {unmet}, or add a worker that meets it";
        if (waiting.WhyWaiting() == ReplicaReason.NoPlatform)
            return $"use an image for the platform of the workers, or add a worker that can run it; {why}";
        if (waiting.WhyWaiting() == ReplicaReason.NoAddress)
            return "give the network a larger subnet, or run fewer replicas on it";
        if (homes.Count > 0)
            return $"bring its volume to a node that can run it, or make room on the volume's node; {why}";
        return waiting.Spec.Reservations is { NanoCpus: > 0 } or { MemoryBytes: > 0 }
            ? $"lower deploy.resources.reservations, or add a worker; {why}"
            : $"change the setting that the cause names, or add a worker; {why}";
    }
}
