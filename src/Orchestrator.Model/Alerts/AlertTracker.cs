namespace Orchestrator.Model.Alerts;

/// <summary>Turns the findings of <c>orc doctor</c> into alerts. A problem must last for a while, and must be gone for
/// a while, so that a crash loop is one alert. Each leader begins with a new tracker.</summary>
public sealed class AlertTracker
{
    public const long StartMs = 30_000, QuietMs = 60_000, ReturnMs = 10_000;

    private const long EndedKeptMs = QuietMs + 120_000, UnsentKeptMs = 86_400_000;
    private const int OfStackMost = 100, AlertsMost = 1000, TextMost = 600;

    private readonly Dictionary<string, Sighting> _seen = [];
    private long _lastRoundMs;

    /// <summary>The present problems with their newest words, including those that are no alerts yet.</summary>
    public IReadOnlyList<Alert> Current { get; private set; } = [];

    /// <summary>Those of <see cref="Current"/> that the last round has found. The others may be about to end.</summary>
    public IReadOnlyList<Alert> Present { get; private set; } = [];

    /// <summary>Returns whether an open alert only waits for its end, because the last round has not found it.
    /// </summary>
    public bool IsEnding(Alert alert) =>
        Current.Any(known => known.Id == alert.Id) && Present.All(found => found.Id != alert.Id);

    /// <returns>The change of the state, or null if it needs none.</returns>
    public ChangeAlerts? Next(AlertBook book, IEnumerable<Finding> findings, long nowMs)
    {
        var open = book.Alerts.Where(a => a.EndedMs == 0).DistinctBy(KeyOf).ToDictionary(KeyOf);
        var lastSeenMs = _seen.ToDictionary(seen => seen.Key, seen => seen.Value.LastMs);
        Note(open, findings, nowMs);
        _lastRoundMs = nowMs;
        Current = [.. _seen.Select(seen => Judge(seen.Value, open.GetValueOrDefault(seen.Key), nowMs)).OfType<Alert>()];
        Present = [.. Current.Where(alert => _seen[KeyOf(alert)].LastMs == nowMs)];
        var change = new ChangeAlerts
        {
            Put =
            {
                Current.Where(a => a.Id.Length > 0 && IsNews(a, open.GetValueOrDefault(KeyOf(a)))).Select(ToStore),
                open.Where(a => !_seen.ContainsKey(a.Key))
                    .Select(a => new Alert(a.Value) { EndedMs = Math.Min(lastSeenMs[a.Key], nowMs) }),
                // Earlier releases had several alerts for one service.
                book.Alerts.Where(a => a.EndedMs == 0).Except(open.Values)
                    .Select(a => new Alert(a) { EndedMs = nowMs }),
            },
            Remove = { book.Alerts.Where(alert => IsOver(alert, nowMs)).Select(alert => alert.Id) },
        };
        return change.Put.Count + change.Remove.Count > 0 ? change : null;
    }

    /// <summary>Forgets the problems that have begun until the time which the function returns for their stack.
    /// </summary>
    internal void Forget(Func<string, long> untilMs)
    {
        foreach (var (key, seen) in _seen.ToList())
            if (seen.FirstMs <= untilMs(seen.Finding.Stack))
                _seen.Remove(key);
    }

    private void Note(Dictionary<string, Alert> open, IEnumerable<Finding> findings, long nowMs)
    {
        foreach (var (key, alert) in open)
            _seen.TryAdd(key, new(alert.Finding, alert.SinceMs, nowMs)
            {
                CauseSeenMs = nowMs, OutageSeenMs = nowMs, Cause = alert.CausedBy, PresentMs = nowMs - alert.SinceMs,
            });
        var limited = AlertRules.KeepHeaviest(findings).GroupBy(f => f.Stack)
            .SelectMany(g => g.Take(OfStackMost)).OrderBy(f => (!AlertRules.IsLoss(f), !f.Outage));
        foreach (var finding in limited.Take(AlertsMost))
            _seen[AlertRules.KeyOf(finding)] = See(_seen.GetValueOrDefault(AlertRules.KeyOf(finding)), finding, nowMs);
        foreach (var (key, seen) in _seen.ToList())
            if (open.ContainsKey(key) && IsOnLostMachine(seen.Finding))
                _seen[key] = seen with { LastMs = nowMs };
            else if (Math.Abs(nowMs - seen.LastMs) > (AlertRules.IsLoss(seen.Finding) ? ReturnMs : QuietMs))
                _seen.Remove(key);
    }

    // An effect keeps its cause for a while after the machine's return, because its replicas must start first.
    private Sighting See(Sighting? old, Finding finding, long nowMs)
    {
        var seen = old is not null && old.LastMs <= nowMs ? old : new Sighting(finding, nowMs, nowMs);
        var keepsCause = finding.Cause.Length == 0 && nowMs - seen.CauseSeenMs <= QuietMs;
        // Only the time between two rounds that both found the problem counts as trouble.
        var stepMs = seen.LastMs == _lastRoundMs ? nowMs - seen.LastMs : 0;
        var earlierOutageMs = nowMs - seen.OutageSeenMs > QuietMs ? 0 : seen.OutageMs;
        return seen with
        {
            PresentMs = seen.PresentMs + stepMs,
            Finding = Shorten(finding),
            LastMs = nowMs,
            Cause = keepsCause ? seen.Cause : finding.Cause,
            CauseSeenMs = finding.Cause.Length > 0 ? nowMs : seen.CauseSeenMs,
            OutageSeenMs = finding.Outage ? nowMs : seen.OutageSeenMs,
            OutageMs = earlierOutageMs + (finding.Outage && seen.Finding.Outage ? stepMs : 0),
        };
    }

    // Each leader finds these fields again in its first round, so the state does not need them.
    private static Alert ToStore(Alert alert) => new Alert(alert)
    {
        Finding = new Finding(alert.Finding) { RemedyKind = RemedyKind.Unknown, ReplicaId = "" },
    };

    private static bool IsNews(Alert alert, Alert? open) =>
        alert.CausedBy != open?.CausedBy || alert.Finding.Outage != open.Finding.Outage
        || (alert.Finding.Subject == "route") != (open.Finding.Subject == "route");

    // A lost machine reports nothing, so its problems only seem to have ended.
    private bool IsOnLostMachine(Finding finding) =>
        !AlertRules.IsLoss(finding) && _seen.ContainsKey($"lost {finding.Machine}");

    private Alert? Judge(Sighting seen, Alert? open, long nowMs)
    {
        if (open is not null)
            return new(open)
            {
                Finding = new Finding(seen.Finding) { Outage = IsOutage(seen, open, nowMs) }, CausedBy = seen.Cause,
            };
        return seen.LastMs != nowMs ? null : new()
        {
            Id = IsDue(seen) ? $"{AlertRules.KeyOf(seen.Finding)} {seen.FirstMs}" : "",
            Finding = seen.Finding, SinceMs = seen.FirstMs, CausedBy = seen.Cause,
        };
    }

    // Effects go out together with the first message about their cause.
    private bool IsDue(Sighting seen) => seen.PresentMs >= StartMs || AlertRules.IsNotice(seen.Finding)
        || _seen.GetValueOrDefault($"lost {seen.Cause}") is { PresentMs: >= StartMs and < StartMs + ReturnMs };

    // The weight changes as slowly as an alert, so that a crash loop does not switch it back and forth.
    private static bool IsOutage(Sighting seen, Alert open, long nowMs) => open.Finding.Outage
        ? seen.Finding.Outage || seen.LastMs - seen.OutageSeenMs <= QuietMs
        : seen.OutageSeenMs == nowMs && seen.Finding.Outage && seen.OutageMs >= StartMs;

    private static bool IsOver(Alert alert, long nowMs) =>
        alert.EndedMs > 0 && nowMs - alert.EndedMs > (alert.Told.Count > 0 ? UnsentKeptMs : EndedKeptMs);

    private static string KeyOf(Alert alert) => AlertRules.KeyOf(alert.Finding);

    private static Finding Shorten(Finding finding) => new(finding)
    {
        Problem = ShortText.Line(finding.Problem, TextMost), Remedy = ShortText.Line(finding.Remedy, TextMost),
        Cause = "",
    };

    private sealed record Sighting(Finding Finding, long FirstMs, long LastMs)
    {
        public string Cause { get; init; } = "";

        public long CauseSeenMs { get; init; }

        public long PresentMs { get; init; }

        public long OutageMs { get; init; }

        public long OutageSeenMs { get; init; }
    }
}
