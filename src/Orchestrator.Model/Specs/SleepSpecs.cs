namespace Orchestrator.Model.Specs;

/// <summary>The defaults and limits of <c>x-orc-sleep</c>.</summary>
public static class SleepSpecs
{
    public const long TimeMsMin = 1000, AfterMsMax = 30 * 86_400_000L, TimeoutMsMax = 3_600_000;

    public const int QueueMax = 10_000, CpuPercentMax = 10_000, ListMax = 100, PathMax = 1000;

    public static SleepSpec WithDefaults(this SleepSpec spec) => new SleepSpec(spec)
    {
        AfterMs = spec.IdleMs(), TimeoutMs = spec.WaitMs(), Queue = spec.Queue > 0 ? spec.Queue : 1000,
        CpuPercent = spec.CpuPercent > 0 ? spec.CpuPercent : 5,
    };

    public static long IdleMs(this SleepSpec spec) => spec.AfterMs > 0 ? spec.AfterMs : 900_000;

    public static long WaitMs(this SleepSpec spec) => spec.TimeoutMs > 0 ? spec.TimeoutMs : 60_000;

    public static bool IsPath(string path) => path is ['/', ..] and { Length: <= PathMax }
        && path.All(c => c is > ' ' and <= '~' and not ('?' or '#' or '*'));
}
