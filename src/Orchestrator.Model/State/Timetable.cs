using System.Collections.Immutable;

namespace Orchestrator.Model.State;

/// <summary>The services that need work at a certain time even if nothing changes. These are jobs with a schedule, and
/// ended runs that the cluster removes after a while.</summary>
internal sealed class Timetable
{
    private const long RememberedMs = 60_000;

    public static Timetable Empty { get; } = new([], 0);

    private readonly ImmutableSortedSet<Entry> _entries;

    // The latest clock time at which a leader has computed the next run of a job. If a leader's clock shows an earlier
    // time, it was set back.
    private readonly long _clockMs;

    private Timetable(ImmutableSortedSet<Entry> entries, long clockMs) => (_entries, _clockMs) = (entries, clockMs);

    private readonly record struct Entry(long AtMs, string ServiceId) : IComparable<Entry>
    {
        public int CompareTo(Entry other) => AtMs != other.AtMs ? AtMs.CompareTo(other.AtMs) : string.CompareOrdinal(ServiceId, other.ServiceId);
    }

    /// <summary>Returns the next time at which a service is due, or null if there is none.</summary>
    public long? NextMs(long nowMs) => _entries.SkipWhile(e => e.AtMs <= nowMs).Select(e => (long?)e.AtMs).FirstOrDefault();

    /// <summary>Returns the services that are due. If the leader's clock was set back, it returns all of them. Their
    /// times were computed with the wrong clock, so they may be far too late and must be checked.</summary>
    public IEnumerable<string> Due(long nowMs) => (nowMs < _clockMs ? _entries : _entries.TakeWhile(e => e.AtMs <= nowMs)).Select(e => e.ServiceId);

    public Timetable With(Service? before, Service? after)
    {
        var (old, now) = (TimeOf(before), TimeOf(after));
        if (old == now)
            return this;
        var entries = old is null ? _entries : _entries.Remove(new(old.Value, before!.Id));
        return new(now is null ? entries : entries.Add(new(now.Value, after!.Id)), Math.Max(_clockMs, after?.Cron?.DecidedMs ?? 0));
    }

    /// <summary>Returns the time at which the reconciler has work with the service, or null if there is no such
    /// time.</summary>
    private static long? TimeOf(Service? service) => service switch
    {
        null or { Removing: true } => null,
        { Cron.NextMs: > 0 } => service.Cron.NextMs,
        { Run.Remove: true } when service.IsEndedRun() => service.Run.FinishedMs + RememberedMs,
        _ => null,
    };
}
