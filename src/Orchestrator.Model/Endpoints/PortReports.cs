namespace Orchestrator.Model.Endpoints;

/// <summary>Decides what a node reports about the ports of a replica, and when it looks at them.</summary>
public static class PortReports
{
    /// <summary>The time in which a program usually opens its ports.</summary>
    public const long StartMs = 60_000;

    /// <summary>A replica that listens on one port waits only this long for the others, which may be switched off.
    /// </summary>
    public const long GraceMs = 3000;

    public const int MaxPorts = 64;

    private const long MinPauseMs = 50, MaxPauseMs = 30_000, SlowStartMs = 600_000;

    // The pause between two looks is this part of the replica's age.
    private const int PartWhileLacking = 20, PartOtherwise = 2;

    /// <summary>Returns the first report of a running replica. A health check takes the place of the wait.</summary>
    public static Observed Begin(Observed running, IReadOnlyCollection<int> awaited) =>
        awaited.Count == 0 || running.Health != Health.None ? running
            : new Observed(running) { NotReady = true, MissingPorts = { awaited }, Message = Describe(awaited) };

    /// <param name="named">The ports of the replica's entries, which have priority in the report.</param>
    /// <param name="open">The ports on which the replica listens now, or null if the node cannot tell.</param>
    /// <param name="listeningMs">The time for which <see cref="HasBegun"/> has been true.</param>
    public static Observed After(
        Observed known, IReadOnlyCollection<int> named, IReadOnlyCollection<int>? open, long ageMs, long nowMs,
        long listeningMs = 0)
    {
        var next = known.Clone();
        var added = (open ?? []).Except(known.OpenPorts).OrderBy(port => !named.Contains(port)).ThenBy(port => port);
        next.OpenPorts.Add(added.Take(MaxPorts - known.OpenPorts.Count));
        if (known.MissingPorts.Count == 0)
            return next;
        next.MissingPorts.Clear();
        next.MissingPorts.Add(open is null ? [] : known.MissingPorts.Except(open));
        next.Message = next.MissingPorts.Count == 0 ? "" : Describe(next.MissingPorts);
        if (known.NotReady && (next.MissingPorts.Count == 0 || listeningMs >= GraceMs))
            (next.NotReady, next.ReadinessMs) = (false, Math.Max(known.ReadinessMs + 1, nowMs));
        return next;
    }

    /// <summary>Returns whether a program listens on one of its entries. With routes only their ports count, because a
    /// port for metrics often opens long before the site.</summary>
    public static bool HasBegun(ServiceSpec spec, IReadOnlyCollection<int> awaited, IReadOnlyCollection<int> open)
    {
        var routed = spec.Http.Select(route => route.Port).Intersect(awaited).ToList();
        return (routed.Count > 0 ? routed : EntryPorts.TcpOf(spec)).Exists(open.Contains);
    }

    /// <summary>The same for a service without entries. Nothing tells its main port, so it gets longer for all.
    /// </summary>
    public static bool HasBegunWithin(Assignment replica, IReadOnlyCollection<int> open, long ageMs) =>
        open.Intersect(replica.AwaitedPorts).Any() ? ageMs >= StartMs / 2
            : replica.PortsMayDiffer && InnerPorts.Among(open).Any();

    /// <summary>Returns whether a running replica lacks nothing but ports.</summary>
    public static bool IsWaiting(Replica replica) =>
        replica.Observed is { State: ReplicaState.Running, NotReady: true, MissingPorts.Count: > 0 };

    /// <summary>Returns a port on which a waiting replica listens in place of those that its predecessors had. A port
    /// that these had too, as for metrics, says nothing about a program that still starts.</summary>
    public static int? FindStrayPort(Replica waiting, IEnumerable<Replica> earlier) =>
        IsWaiting(waiting) && earlier.SelectMany(old => old.Observed?.OpenPorts ?? []).ToList() is [_, ..] known
            ? InnerPorts.Among(waiting.Observed.OpenPorts).Except(known).Except(EntryPorts.TcpOf(waiting.Spec))
                .Cast<int?>().Min() : null;

    /// <summary>Returns the time until the next look, or null if none is needed. The first minute counts for all ports,
    /// because a later edit may add an entry without a new replica. The first port may take longer.</summary>
    public static long? PauseMs(Observed known, IReadOnlyCollection<int> named, long ageMs)
    {
        var isLacking = known.MissingPorts.Count > 0
            || (known.OpenPorts.Count < MaxPorts && named.Except(known.OpenPorts).Any());
        if (!isLacking && ageMs >= (known.OpenPorts.Count > 0 ? StartMs : SlowStartMs))
            return null;
        return Math.Clamp(ageMs / (isLacking ? PartWhileLacking : PartOtherwise), MinPauseMs, MaxPauseMs);
    }

    /// <summary>Returns the time from the start of a replica without a health check to its first traffic.</summary>
    public static long DelayMs(Observed observed) => observed.Health != Health.None ? 0
        : Math.Clamp(observed.ReadinessMs - observed.StartedMs, 0, StartMs);

    public static string Describe(IEnumerable<int> missing) => $"it does not listen on port {missing.First()}";

    /// <summary>Cuts the ports in the given copy to those that a node may report.</summary>
    internal static void Limit(Observed report)
    {
        foreach (var ports in new[] { report.OpenPorts, report.MissingPorts })
        {
            var kept = ports.Where(port => port is > 0 and <= ushort.MaxValue).Take(MaxPorts).ToList();
            ports.Clear();
            ports.Add(kept);
        }
    }
}
