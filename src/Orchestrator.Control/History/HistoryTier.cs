namespace Orchestrator.Control.History;

/// <summary>A table of metrics with one length of steps.</summary>
public sealed record HistoryTier(long StepMs, TimeSpan Kept)
{
    /// <summary>The tiers from fine to coarse. Each is computed from the one before it.</summary>
    public static IReadOnlyList<HistoryTier> All { get; } =
    [
        new(15_000, TimeSpan.FromHours(2)), new(120_000, TimeSpan.FromHours(36)), new(1_200_000, TimeSpan.FromDays(15)),
    ];

    internal string Table => $"metrics_{StepMs / 1000}";

    internal HistoryTier? Finer => All.LastOrDefault(tier => tier.StepMs < StepMs);

    public static HistoryTier For(long ageMs) => All.FirstOrDefault(t => ageMs <= t.Kept.TotalMilliseconds) ?? All[^1];

    /// <summary>Rows are ordered by time, so a step is appended to a few pages, and old steps are one range.</summary>
    internal long KeyOf(long atMs, long subject = 0) => ((atMs / StepMs) << 32) | subject;

    internal long BeginningOf(long atMs) => atMs - atMs % StepMs;
}
