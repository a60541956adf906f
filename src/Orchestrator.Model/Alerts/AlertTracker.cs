namespace Orchestrator.Model.Alerts;

/// <summary>Turns the findings of <c>orc doctor</c> into alerts. A problem must last for a while, and must be gone for
/// a while, so that a crash loop is one alert. Each leader begins with a new tracker.</summary>
public sealed class AlertTracker
{
    public const long StartMs = 30_000, QuietMs = 60_000, ReturnMs = 10_000;

    // Problems that begin within this time after the loss of a machine count as its effects.
    private const long EffectMs = 300_000;
    private const long EndedKeptMs = 120_000, UnsentKeptMs = 86_400_000;
    private const int OfStackMost = 100, AlertsMost = 1000, TextMost = 600;

    private readonly Dictionary<string, Sighting> _seen = [];

    /// <summary>The present problems with their newest words, including those that are no alerts yet.</summary>
    public IReadOnlyList<Alert> Current { get; private set; } = [];

    /// <returns>The change of the state, or null if it needs none.</returns>
    public ChangeAlerts? Next(AlertBook book, IEnumerable<Finding> findings, long nowMs)
    {
        var open = book.Alerts.Where(a => a.EndedMs == 0).DistinctBy(KeyOf).ToDictionary(KeyOf);
        Note(open, findings, nowMs);
        Current = [.. _seen.Select(seen => Judge(seen.Value, open.GetValueOrDefault(seen.Key), nowMs)).OfType<Alert>()];
        var change = new ChangeAlerts
        {
            Put =
            {
                Current.Where(a => a.Id.Length > 0 && a.CausedBy != open.GetValueOrDefault(KeyOf(a))?.CausedBy),
                open.Where(a => !_seen.ContainsKey(a.Key)).Select(a => new Alert(a.Value) { EndedMs = nowMs }),
            },
            Remove = { book.Alerts.Where(alert => IsOver(alert, nowMs)).Select(alert => alert.Id) },
        };
        return change.Put.Count + change.Remove.Count > 0 ? change : null;
    }

    private void Note(Dictionary<string, Alert> open, IEnumerable<Finding> findings, long nowMs)
    {
        foreach (var (key, alert) in open)
            _seen.TryAdd(key, new(alert.Finding, alert.SinceMs, nowMs) { CauseSeenMs = nowMs });
        var limited = findings.DistinctBy(AlertRules.KeyOf).GroupBy(f => f.Stack).SelectMany(g => g.Take(OfStackMost));
        foreach (var (key, finding) in limited.Take(AlertsMost).Select(f => (AlertRules.KeyOf(f), Shorten(f))))
            _seen[key] = _seen.TryGetValue(key, out var old) && old.LastMs <= nowMs
                ? old with { Finding = finding, LastMs = nowMs } : new(finding, nowMs, nowMs);
        foreach (var (key, seen) in _seen.ToList())
            if (open.ContainsKey(key) && IsOnLostMachine(seen.Finding))
                _seen[key] = seen with { LastMs = nowMs };
            else if (Math.Abs(nowMs - seen.LastMs) > (AlertRules.IsLoss(seen.Finding) ? ReturnMs : QuietMs))
                _seen.Remove(key);
    }

    // A lost machine reports nothing, so its problems only seem to have ended.
    private bool IsOnLostMachine(Finding finding) =>
        !AlertRules.IsLoss(finding) && _seen.ContainsKey($"lost {finding.Machine}");

    private Alert? Judge(Sighting seen, Alert? open, long nowMs)
    {
        if (open is not null)
            return new(open) { Finding = seen.Finding, CausedBy = KeepCause(seen, open.CausedBy, nowMs) };
        return seen.LastMs != nowMs ? null : new()
        {
            Id = nowMs - seen.FirstMs >= StartMs ? $"{AlertRules.KeyOf(seen.Finding)} {seen.FirstMs}" : "",
            Finding = seen.Finding, SinceMs = seen.FirstMs, CausedBy = FindCause(seen),
        };
    }

    private string FindCause(Sighting effect) =>
        effect.Finding is not { Subject: "service" or "route" or "image", Part: "" } ? ""
        : _seen.Values.FirstOrDefault(loss =>
            loss.Finding.Subject == "agent" && effect.FirstMs - loss.FirstMs is > -StartMs and < EffectMs)
            ?.Finding.Machine ?? "";

    // An effect that outlasts its cause becomes an alert of its own.
    private string KeepCause(Sighting effect, string machine, long nowMs)
    {
        if (_seen.ContainsKey($"lost {machine}") || effect.CauseSeenMs == 0)
            effect.CauseSeenMs = nowMs;
        return effect.LastMs - effect.CauseSeenMs > QuietMs ? "" : machine;
    }

    private static bool IsOver(Alert alert, long nowMs) =>
        alert.EndedMs > 0 && nowMs - alert.EndedMs > (alert.Told.Count > 0 ? UnsentKeptMs : EndedKeptMs);

    private static string KeyOf(Alert alert) => AlertRules.KeyOf(alert.Finding);

    private static Finding Shorten(Finding finding) => new(finding)
    {
        Problem = ShortText.Line(finding.Problem, TextMost), Remedy = ShortText.Line(finding.Remedy, TextMost),
    };

    private sealed record Sighting(Finding Finding, long FirstMs, long LastMs)
    {
        public long CauseSeenMs { get; set; }
    }
}
