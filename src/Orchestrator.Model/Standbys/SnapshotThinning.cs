using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Standbys;

/// <summary>Chooses the snapshots that stay. The steps between them grow with their age.</summary>
public static class SnapshotThinning
{
    // Each step is a multiple of the one before, so a later step never needs a snapshot that an earlier one dropped.
    private static readonly (long AgeMs, long StepMs)[] s_steps =
    [
        (30_000, 1), (300_000, 10_000), (3_600_000, 60_000), (21_600_000, 600_000), (172_800_000, 3_600_000),
        (long.MaxValue, StandbySpecs.DayMs),
    ];

    public static long StepMs(long ageMs) => s_steps.First(step => ageMs <= step.AgeMs).StepMs;

    /// <summary>Returns whether a snapshot stays. It shows the volume until the next one, so the last snapshot before
    /// a quiet time stays for as long as users can ask for that time.</summary>
    public static bool Stays(long atMs, long nextMs, long nowMs, long keepMs) =>
        nowMs - nextMs <= keepMs && StepMs(nowMs - nextMs) is var stepMs && atMs / stepMs != nextMs / stepMs;
}
