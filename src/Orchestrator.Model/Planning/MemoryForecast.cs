using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Finds the nodes that would lack memory. Most services reserve none, so the scheduler finds room for them
/// anywhere. A successor is expected to have the size of its service, or to use as much as its slot does now.
/// </summary>
internal sealed class MemoryForecast(ClusterState before, ClusterState after, ForecastFacts facts)
{
    public const string Subject = "memory";

    private const double MaxBytes = 1e14;

    public IEnumerable<Finding> FindConcerns() =>
        from node in facts.Counters.Count == 0 ? [] : after.Nodes.Values
        where !ReferenceEquals(before.ReplicasOn(node.Id), after.ReplicasOn(node.Id))
        let present = SumOn(before, node)
        let added = SumOn(after, node) - present
        let needed = Math.Max(present, UsedOn(node)) + added
        where added > 0 && needed > node.Description.MemoryBytes
        orderby node.Hostname
        select new Finding
        {
            Machine = node.Hostname, Subject = Subject,
            Problem = $"{node.Hostname} would need {Amount.Bytes(needed)} by the measured use, and has "
                + $"{Amount.Bytes(node.Description.MemoryBytes)}, so the kernel may kill containers",
            Remedy = "add memory or a worker",
        };

    private long SumOn(ClusterState state, Node node) =>
        state.ReplicasOn(node.Id).All.Values.Where(replica => replica.IsLive()).Sum(UseOf);

    private long UseOf(Replica replica) =>
        replica.SizeBytes > 0 ? replica.SizeBytes
            : before.ReplicasOf(replica.ServiceId).Slot(replica.Slot).All.Select(Measure).DefaultIfEmpty().Max();

    private long Measure(Replica replica) =>
        BytesOf(facts.Counters.GetValueOrDefault(replica.NodeId)?.Replicas.GetValueOrDefault(replica.Id));

    // Other programs also take memory. A node with --memory is only a part of its machine, whose use says nothing.
    private long UsedOn(Node node)
    {
        var (used, own) = (BytesOf(facts.Counters.GetValueOrDefault(node.Id)?.Machine), node.Description);
        return own.ReservedMemoryBytes > 0 && used <= own.MemoryBytes + own.ReservedMemoryBytes
            ? used - own.ReservedMemoryBytes : 0;
    }

    private static long BytesOf(Counters? counters) =>
        counters?.Totals.ElementAtOrDefault((int)Metric.Memory) is > 0 and < MaxBytes and double bytes
            ? (long)bytes : 0;
}
