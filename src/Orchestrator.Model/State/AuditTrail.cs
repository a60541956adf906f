using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The audit records of the cluster. Changes, refusals of users and refusals of strangers each have their own
/// size limit, so that refusals never displace a change.</summary>
public sealed record AuditTrail
{
    public const int ChangeBytes = 4 << 20, RefusalBytes = 512 << 10, StrangerBytes = 128 << 10;
    private const int TextMost = 300, NameMost = 130;

    private static readonly int[] s_limits = [ChangeBytes, RefusalBytes, StrangerBytes];

    internal static AuditTrail None { get; } = new();

    /// <summary>The records, oldest first.</summary>
    public ImmutableList<AuditRecord> Records { get; private init; } = [];

    private ImmutableArray<int> Sizes { get; init; } = [0, 0, 0];

    /// <summary>Returns a copy whose texts are single lines of a limited length.</summary>
    public static AuditRecord Shorten(AuditRecord record) => new(record)
    {
        User = ShortText.Line(record.User, NameMost), Stack = ShortText.Line(record.Stack, NameMost),
        Action = ShortText.Line(record.Action, TextMost), Reason = ShortText.Line(record.Reason, TextMost),
    };

    internal static AuditTrail From(IEnumerable<AuditRecord> records) =>
        records.Aggregate(None, (trail, record) => trail.Load(record));

    internal AuditTrail Add(AuditRecord record)
    {
        var next = Load(new(record) { Number = Records.IsEmpty ? 1 : Records[^1].Number + 1 });
        var part = PartOf(record);
        return next.Sizes[part] > s_limits[part] ? next.Trim(part) : next;
    }

    private AuditTrail Load(AuditRecord record) => new()
    {
        Records = Records.Add(record),
        Sizes = Sizes.SetItem(PartOf(record), Sizes[PartOf(record)] + record.CalculateSize()),
    };

    private static int PartOf(AuditRecord record) =>
        record.User.Length == 0 ? 2 : record.Outcome is AuditOutcome.Refused or AuditOutcome.Failed ? 1 : 0;

    // The oldest records of the busiest caller go first, so a flood displaces only itself. Tokens share the room of
    // their maker, who could make many. A tenth goes at once, because the order takes long to compute.
    private AuditTrail Trim(int part)
    {
        var people = Records.Reverse().Where(record => PartOf(record) == part)
            .GroupBy(record => record.TokenMadeBy.Length > 0 ? record.TokenMadeBy : record.User);
        var ordered = TakeTurns(people.Select(person => TakeTurns(person.GroupBy(CallerOf))));
        var dropped = WithBytesBefore(ordered).Where(entry => entry.Before > s_limits[part] / 10 * 9)
            .Select(entry => entry.Record.Number).ToHashSet();
        return From(Records.Where(record => !dropped.Contains(record.Number)));
    }

    private static string CallerOf(AuditRecord record) => record.User.Length > 0 ? record.User : record.Address;

    /// <summary>Merges lists so that each has an equal share of the bytes in any beginning of the result.</summary>
    private static IEnumerable<AuditRecord> TakeTurns(IEnumerable<IEnumerable<AuditRecord>> lists) =>
        lists.SelectMany(WithBytesBefore).OrderBy(entry => entry.Before).Select(entry => entry.Record);

    private static IEnumerable<(AuditRecord Record, int Before)> WithBytesBefore(IEnumerable<AuditRecord> records)
    {
        var bytes = 0;
        foreach (var record in records)
        {
            yield return (record, bytes);
            bytes += record.CalculateSize();
        }
    }
}
