using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Sleeping;

/// <summary>One node's record of the use of services with <c>x-orc-sleep</c>. Only one call may run at a time, and all
/// times come from one monotonic clock.</summary>
public sealed class SleepLedger
{
    private const long CallPauseMsMost = 70_000;

    private readonly SortedDictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    public IReadOnlyCollection<string> Ids => _entries.Keys;

    /// <summary>Takes the newest endpoint of a service, before the node changes its rules.</summary>
    /// <param name="endpoint">Null if the service is gone.</param>
    public void Follow(string serviceId, ServiceEndpoint? endpoint, long nowMs)
    {
        if (endpoint is not { Sleep: { } settings, SleepState: { } state })
        {
            _entries.Remove(serviceId);
            return;
        }
        var old = _entries.GetValueOrDefault(serviceId);
        if (state.Equals(old?.State))
            return;
        // The leader may have decided before it got the report about the last use.
        var isEarly = state.Phase == SleepPhase.Drowsy && old is { State.Phase: SleepPhase.Awake, IsIdle: false };
        _entries[serviceId] = new Entry(state, settings.IdleMs())
        {
            UsedMs = nowMs, IsWanted = isEarly || (state.IsClosed() && old?.IsWanted == true),
            CalledMs = state.Phase == SleepPhase.Awake ? null : old?.CalledMs,
            NextCallMs = old?.CalledMs is { } calledMs ? nowMs + Math.Min(2 * (nowMs - calledMs), CallPauseMsMost) : 0,
        };
    }

    /// <summary>Notes that a request or a connection waits for the service.</summary>
    public void Want(string serviceId, long nowMs)
    {
        if (_entries.TryGetValue(serviceId, out var entry))
            (entry.UsedMs, entry.IsIdle, entry.IsWanted) = (nowMs, false, entry.State.IsClosed());
    }

    /// <summary>Notes a dropped SYN. Its client doubles its pauses, so the service must stay awake for longer than the
    /// client has waited.</summary>
    public void Call(string serviceId, long nowMs)
    {
        Want(serviceId, nowMs);
        if (_entries.GetValueOrDefault(serviceId) is { State.Phase: not SleepPhase.Awake } entry)
            entry.CalledMs ??= nowMs;
    }

    /// <summary>Notes a request, a connection or a busy process. The last work of a stopping replica wakes nothing.
    /// </summary>
    public void Use(string serviceId, long nowMs, SleepUse? use = null)
    {
        if (_entries.GetValueOrDefault(serviceId) is not { State.Phase: not SleepPhase.Asleep } entry)
            return;
        entry.LastUse = use ?? entry.LastUse;
        Want(serviceId, nowMs);
    }

    /// <summary>Notes that the node has searched for use, and has passed on all that it found.</summary>
    /// <param name="revision">The revision whose rules were in force when the search began.</param>
    public void Looked(string serviceId, ulong revision, long nowMs)
    {
        if (!_entries.TryGetValue(serviceId, out var entry) || entry.State.Revision != revision)
            return;
        entry.IsIdle = entry.State.Phase switch
        {
            SleepPhase.Awake => nowMs - Math.Max(entry.UsedMs, entry.NextCallMs) >= entry.IdleMs,
            SleepPhase.Drowsy => !entry.IsWanted,
            _ => false,
        };
    }

    public SleepReport Report() => new SleepReport
    {
        Idle = { _entries.Where(e => e.Value.IsIdle).ToDictionary(e => e.Key, e => e.Value.State.Revision) },
        Wanted = { _entries.Where(e => e.Value.IsWanted).Select(e => e.Key) },
        Uses =
        {
            _entries.Where(e => e.Value is { IsIdle: false, LastUse: not null, State.Phase: SleepPhase.Awake })
                .ToDictionary(e => e.Key, e => e.Value.LastUse!),
        },
    };

    private sealed class Entry(SleepState state, long idleMs)
    {
        public SleepState State => state;

        public long IdleMs => idleMs;

        public long UsedMs { get; set; }

        public SleepUse? LastUse { get; set; }

        public long? CalledMs { get; set; }

        public long NextCallMs { get; init; }

        public bool IsIdle { get; set; }

        public bool IsWanted { get; set; }
    }
}
