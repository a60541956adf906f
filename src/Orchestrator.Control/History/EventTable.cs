using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Control.History;

/// <summary>Stores and reads the events of the timeline.</summary>
internal sealed class EventTable(HistoryDatabase database)
{
    // The limit is for each kind in each stack, so that a crash loop displaces only its own events.
    private const int OfKindMost = 2000;

    public void Add(ClusterEvent happened) => database.Run(
        "INSERT INTO events VALUES (?1, ?2, ?3, ?4)", happened.AtMs, happened.Stack, (int)happened.Kind,
        happened.ToByteArray());

    public List<ClusterEvent> List(ListEventsRequest request) => database.List(
        """
        SELECT at, event FROM events
        WHERE at <= ?1 AND (?2 = '' OR instr(?2, '/' || stack || ',')) AND (?3 = 0 OR (?3 >> kind) & 1)
        ORDER BY at DESC, rowid DESC LIMIT ?4
        """,
        request.UntilMs, string.Concat(request.Stacks.Select(stack => $"/{stack},")),
        request.Kinds.Aggregate(0L, (mask, kind) => mask | (1L << (int)kind)), request.Limit)
        .ConvertAll(row => ClusterEvent.Parser.ParseFrom(row.Bytes));

    public void RemoveOld(long nowMs) => database.Run(
        """
        DELETE FROM events WHERE at < ?1 OR rowid IN (SELECT id FROM (
          SELECT rowid AS id, row_number() OVER (PARTITION BY stack, kind ORDER BY at DESC) AS place FROM events)
        WHERE place > ?2)
        """,
        nowMs - (long)HistoryTier.All[^1].Kept.TotalMilliseconds, OfKindMost);
}
