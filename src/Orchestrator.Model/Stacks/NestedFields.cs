using Orchestrator.Model.Specs;
using static Orchestrator.Model.Stacks.ComposeValues;
using Setting = (string Key, string Value);

namespace Orchestrator.Model.Stacks;

/// <summary>The settings that are mappings in compose files. Each of their keys is compared by itself.</summary>
internal static class NestedFields
{
    private const string Defaults = "(defaults)";

    /// <summary>Returns a line for each key that differs, such as "update_config.monitor: 5s -> 10s".</summary>
    /// <param name="hidden">The lines of <see cref="HiddenFields"/>, which may show a new mapping already.</param>
    public static IEnumerable<string> Differences(ServiceSpec before, ServiceSpec after, IReadOnlyList<string> hidden)
    {
        return
        [
            .. Compare("update_config", spec => spec.Update, Rollout),
            .. Compare("rollback_config", spec => spec.Rollback, Rollout),
            .. Compare("restart_policy", spec => spec.Restart, Restart),
            .. Compare("limits", spec => spec.Limits, Amounts),
            .. Compare("reservations", spec => spec.Reservations, Amounts),
            .. Compare("healthcheck", spec => spec.Container?.Healthcheck, Check),
            .. Compare("logging", spec => spec.Container?.Log, Log),
            .. Compare("x-orc-autoscale", spec => spec.Autoscale, Scale),
            .. Compare("x-orc-update", spec => spec.AutoUpdate, Update),
            .. Compare("x-orc-sleep", spec => spec.Sleep, Sleep),
            .. Compare("x-orc-sleep", spec => spec, spec => [("/x-orc-sleep", spec.StaysAwake ? "false" : "")]),
            .. Compare("x-orc-cron", spec => spec.Job?.Cron, Cron),
            .. Compare("x-orc-probes.startup", spec => spec.Container?.Probes?.Startup, OfProbe),
            .. Compare("x-orc-probes.readiness", spec => spec.Container?.Probes?.Readiness, OfProbe),
            .. Compare("x-orc-probes.liveness", spec => spec.Container?.Probes?.Liveness, OfProbe),
        ];

        List<string> Compare<T>(string name, Func<ServiceSpec, T?> pick, Func<T, Setting[]> keys)
            where T : class, new()
        {
            var (old, now) = (pick(before), pick(after));
            List<string> lines = [.. Lines(name, keys(old ?? new T()), keys(now ?? new T()))];
            var isShown = lines.Count > 0 || hidden.Any(line => line.StartsWith($"{name}.", StringComparison.Ordinal));
            return isShown || (old is null) == (now is null) ? lines
                : [ServiceFields.Line(name, old is null ? "" : Defaults, now is null ? "" : Defaults)];
        }
    }

    // A key that begins with "/" belongs to the service itself.
    private static IEnumerable<string> Lines(string name, Setting[] before, Setting[] after) =>
        from pair in before.Zip(after)
        where pair.First.Value != pair.Second.Value
        let key = pair.First.Key.StartsWith('/') ? pair.First.Key[1..] : $"{name}.{pair.First.Key}"
        select ServiceFields.Line(key, pair.First.Value, pair.Second.Value);

    private static string PaceOf(RolloutPolicy policy) => policy switch
    {
        { HasParallelism: false, ParallelismPercent: > 0 } => Percent(policy.ParallelismPercent),
        { HasParallelism: true, Parallelism: 0 } => "0",
        _ => Number(Math.Max(1, policy.Parallelism)),
    };

    private static Setting[] Rollout(RolloutPolicy policy) =>
    [
        ("parallelism", Marked(PaceOf(policy), policy.IsDefault(DefaultKeys.Parallelism))),
        ("delay", Time(policy.DelayMs)), ("monitor", Time(policy.MonitorMs)),
        ("order", Marked(Word(policy.Order), policy.IsDefault(DefaultKeys.Order))),
        ("failure_action", Marked(Word(policy.FailureAction), policy.IsDefault(DefaultKeys.FailureKey))),
        ("max_failure_ratio", Number(policy.MaxFailurePpm / 1e6m)),
        ("x-orc-progress-deadline", Time(policy.ProgressDeadlineMs)), ("x-orc-canary", Number(policy.Canary)),
        ("x-orc-canary-traffic", Percent(policy.CanaryPercent)), ("x-orc-blue-green", policy.BlueGreen ? "true" : ""),
        ("x-orc-promote", policy.ManualPromotion ? "manual" : ""),
        ("x-orc-keep-old", policy.HasKeepOldMs ? TimeOrZero(policy.KeepOldMs) : ""),
        ("x-orc-run-again", policy.RunsAgain ? "true" : ""),
    ];

    private static Setting[] Restart(RestartPolicy policy) =>
    [
        ("condition", Word(policy.Condition)), ("delay", Time(policy.DelayMs)),
        ("max_attempts", Number(policy.MaxAttempts)), ("window", Time(policy.WindowMs)),
    ];

    private static Setting[] Amounts(Resources of) =>
    [
        ("cpus", Number(of.NanoCpus / 1e9m)), ("memory", Size(of.MemoryBytes)), ("pids", Number(of.Pids)),
        ("generic_resources", string.Join(", ", PlacementFields.Generic(of))),
        ("/memswap_limit", Size(of.MemorySwapBytes)), ("/mem_reservation", Size(of.MemoryReservationBytes)),
        ("/cpuset", of.CpusetCpus), ("/cpuset_mems", of.CpusetMems), ("/cpu_shares", Number(of.CpuShares)),
        ("/blkio_config.weight", Number(of.BlkioWeight)),
    ];

    private static Setting[] Check(Healthcheck check) =>
    [
        ("interval", Time(check.IntervalMs)), ("timeout", Time(check.TimeoutMs)), ("retries", Number(check.Retries)),
        ("start_period", Time(check.StartPeriodMs)), ("start_interval", Time(check.StartIntervalMs)),
    ];

    private static Setting[] Log(LogOptions log) =>
    [
        ("driver", log.Discards ? "none" : log.Driver), ("options.max-size", Size(log.MaxSizeBytes)),
        ("options.max-file", Number(log.MaxFiles)),
        .. LogDrivers.Keys.Select(key => (Setting)($"options.{key}", log.Option(key))),
    ];

    private static Setting[] Scale(Autoscale scale) =>
    [
        ("min", Number(scale.Min)), ("max", Number(scale.Max)), ("cpu", Percent(scale.CpuPercent)),
        ("memory", Percent(scale.MemoryPercent)), ("rps", Number(scale.RequestsPerSecond)),
        ("down_after", Time(scale.DownAfterMs)), ("warmup", scale.HasWarmupMs ? TimeOrZero(scale.WarmupMs) : ""),
    ];

    private static Setting[] Update(AutoUpdate policy) =>
    [
        ("min_age", TimeOrZero(policy.AgeMs())), ("every", Time(policy.IntervalMs())), ("window", policy.Window),
        ("time_zone", policy.TimeZone), ("rehearse", policy.Rehearse ? "true" : ""),
    ];

    private static Setting[] Sleep(SleepSpec sleep) =>
    [
        ("after", Time(sleep.AfterMs)), ("timeout", Time(sleep.TimeoutMs)), ("queue", Number(sleep.Queue)),
        ("cpu", Percent(sleep.CpuPercent)), ("ignore", string.Join(", ", sleep.Ignore)),
        ("with", string.Join(", ", sleep.With)),
    ];

    private static Setting[] Cron(CronSpec cron) =>
    [
        ("schedule", cron.Schedule), ("overlap", Word(cron.Overlap)), ("missed", cron.SkipMissed ? "skip" : "run"),
        ("keep", Number(cron.Keep)),
        ("time_zone", cron.TimeZone
            + (cron.Zone is { AtS.Count: > 0 } zone ? $" ({Number(zone.AtS.Count)} changes of its clocks)" : "")),
    ];

    // The query of a path may contain a password.
    private static Setting[] OfProbe(Probe probe) =>
    [
        ("http.port", Number(probe.Http?.Port ?? 0)), ("http.path", probe.Http?.Path.Split('?')[0] ?? ""),
        ("http.scheme", probe.Http?.Scheme ?? ""), ("http.status", string.Join(", ", probe.Http?.Status ?? [])),
        ("tcp", Number(probe.Tcp)), ("grpc.port", Number(probe.Grpc?.Port ?? 0)),
        ("grpc.service", probe.Grpc?.Service ?? ""), ("interval", Time(probe.IntervalMs)),
        ("timeout", Time(probe.TimeoutMs)), ("failures", Number(probe.Failures)),
        ("successes", Number(probe.Successes)), ("initial_delay", Time(probe.InitialDelayMs)),
    ];
}
