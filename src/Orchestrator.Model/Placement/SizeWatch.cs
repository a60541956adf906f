using System.Collections.Immutable;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Turns measurements into the sizes of services and the room of nodes. The state changes only when a figure
/// differs by a quarter. A size grows at once, and shrinks to the peak of the last week.</summary>
/// <param name="Peaks">By service id: the highest use that this leader has seen since the size was written.</param>
public sealed record SizeWatch(ImmutableDictionary<string, ServiceSize> Peaks)
{
    private const long DayMs = 86_400_000, WeekMs = 7 * DayMs, KillCountsMs = 600_000;
    private const int ShortPercent = 90, StillShortPercent = 80;

    public static SizeWatch None { get; } = new SizeWatch(ImmutableDictionary<string, ServiceSize>.Empty);

    /// <param name="state">A state from before the measurements.</param>
    /// <returns>The operation is null if the state may stay.</returns>
    public (SizeWatch Next, Operation? Operation) Look(
        ClusterState state, IReadOnlyDictionary<string, NodeCounters> counters, long nowMs)
    {
        if (state.FormatLevel < FormatLevel.Eighth)
            return (None, null);
        var nodes = state.Nodes.Values.Where(node => counters.ContainsKey(node.Id))
            .Select(node => (Node: node, Uses: UsesOf(state, node, counters[node.Id]))).ToList();
        var (note, peaks) = (new NoteSizes(), Peaks.RemoveRange(Peaks.Keys.Except(state.Services.Keys)).ToBuilder());
        foreach (var uses in nodes.SelectMany(each => each.Uses).GroupBy(use => use.ServiceId, use => use.Bytes))
        {
            var known = Peaks.GetValueOrDefault(uses.Key) ?? new ServiceSize { AtMs = nowMs };
            var peak = peaks[uses.Key] = new ServiceSize(known) { Bytes = Math.Max(known.Bytes, uses.Max()) };
            if (FindSize(state.Services[uses.Key], peak, nowMs) is { } bytes && peaks.Remove(uses.Key))
                note.Services[uses.Key] = bytes;
        }
        foreach (var (node, uses) in nodes)
        {
            if (FindFreeDisk(node, counters[node.Id]) is { } free)
                note.FreeDisks[node.Id] = free;
            if (IsShort(state, node, uses.Sum(use => use.Bytes), nowMs) is var lacks
                && lacks != (node.Room?.LacksMemory == true))
                note.Shortages[node.Id] = lacks;
        }
        var operation = note.CalculateSize() > 0 ? new Operation { NoteSizes = note } : null;
        return (new SizeWatch(peaks.ToImmutable()), operation);
    }

    // A node is believed only for its own replicas, and only up to the memory of its machine.
    private static List<(string ServiceId, long Bytes)> UsesOf(ClusterState state, Node node, NodeCounters counters) =>
    [
        .. from replica in state.ReplicasOn(node.Id).All.Values
           where replica.IsLive() && counters.HeldBytes.ContainsKey(replica.Id)
           let most = node.Description.MemoryBytes + node.Description.ReservedMemoryBytes
           select (replica.ServiceId, Math.Clamp(counters.HeldBytes[replica.Id], 0, most)),
    ];

    private static long? FindSize(Service service, ServiceSize peak, long nowMs)
    {
        if (peak.Bytes > Sizes.Of(service.Spec, service.MeasuredBytes()) / 4 * 5)
            return peak.Bytes;
        // A new leader must have seen a whole day, because nights are quiet.
        if (service.Size is null || nowMs - service.Size.AtMs < WeekMs || nowMs - peak.AtMs < DayMs)
            return null;
        return peak.Bytes > Sizes.Of(service.Spec, 0) ? peak.Bytes : 0;
    }

    private static long? FindFreeDisk(Node node, NodeCounters counters)
    {
        if (counters.Disks is not [{ TotalBytes: > 0 } disk, ..])
            return null;
        var (free, known) = (Math.Max(1L << 20, disk.FreeBytes), node.Room?.FreeDiskBytes ?? 0);
        return Math.Abs(free - known) > known / 4 ? free : null;
    }

    // A replica that moves away still has its memory, and must not drive the next one out.
    private static bool IsShort(ClusterState state, Node node, long usedBytes, long nowMs)
    {
        var replicas = state.ReplicasOn(node.Id).All.Values;
        var sinceMs = Math.Max(nowMs - KillCountsMs, node.Room?.RelievedMs ?? 0);
        var percent = node.Room?.LacksMemory == true ? StillShortPercent : ShortPercent;
        return !replicas.Any(replica => replica.IsLive() && (replica.Rebalancing || !IsWanted(replica)))
            && (usedBytes > node.Description.MemoryBytes / 100 * percent
                || replicas.Any(replica => replica.Observed.NodeLackedMemory && replica.Observed.FinishedMs > sinceMs));
    }

    private static bool IsWanted(Replica replica) => replica.Desired == DesiredState.DesiredRunning;
}
