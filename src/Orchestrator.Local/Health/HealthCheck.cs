using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Units;

namespace Orchestrator.Local.Health;

/// <summary>The settings of a health check. Defaults replace the values that the user has left out.</summary>
public sealed record HealthCheck(
    IReadOnlyList<string> Command, TimeSpan Interval, TimeSpan Timeout, int Retries, TimeSpan StartPeriod, TimeSpan StartInterval)
{
    private const int NanosecondsPerMillisecond = 1_000_000;
    private static readonly string[] s_shell = ["/bin/sh", "-c"];

    /// <summary>The probe over the network, or null to run the command.</summary>
    public Probe? Network { get; init; }

    /// <summary>The number of successes in a row that make the container healthy.</summary>
    public int Successes { get; init; } = 1;

    public TimeSpan InitialDelay { get; init; }

    /// <summary>The time between probes while the container is unhealthy. Null means the normal interval.</summary>
    public TimeSpan? ReturnInterval { get; init; }

    /// <summary>Returns null if neither the service nor the image has a health check, or if the service disables it by
    /// NONE.</summary>
    /// <param name="service">The service's check, which has precedence over the image's.</param>
    /// <param name="parameters">The settings of the image.</param>
    public static HealthCheck? Of(Healthcheck? service, ExecutionParameters? parameters)
    {
        var image = parameters?.Healthcheck;
        IReadOnlyList<string> test = service is { Test.Count: > 0 } ? service.Test : image?.Test ?? [];
        var command = Parse(test, parameters?.Shell is { Count: > 0 } shell ? shell : s_shell);
        return command is null ? null : new HealthCheck(
            command,
            Choose(service?.IntervalMs, image?.Interval, 30_000),
            Choose(service?.TimeoutMs, image?.Timeout, 30_000),
            service is { Retries: > 0 } ? service.Retries : image is { Retries: > 0 } ? image.Retries : 3,
            Choose(service?.StartPeriodMs, image?.StartPeriod, 0),
            Choose(service?.StartIntervalMs, image?.StartInterval, 5_000));
    }

    /// <summary>Creates a health check from a probe of the service (`x-orc-probes`).</summary>
    /// <param name="probe">The probe as written in the service's spec.</param>
    /// <param name="intervalMs">The default interval.</param>
    /// <param name="failures">The default number of failures.</param>
    public static HealthCheck Of(Probe probe, long intervalMs, int failures)
    {
        var (interval, delay) = (Choose(probe.IntervalMs, null, intervalMs), TimeSpan.FromMilliseconds(probe.InitialDelayMs));
        return new HealthCheck(
            [.. probe.Exec], interval, Choose(probe.TimeoutMs, null, 5000), probe.Failures > 0 ? probe.Failures : failures, delay + interval, interval)
        {
            Network = probe.Exec.Count > 0 ? null : probe,
            Successes = Math.Max(1, probe.Successes),
            InitialDelay = delay,
        };
    }

    private static IReadOnlyList<string>? Parse(IReadOnlyList<string> test, IReadOnlyList<string> shell) =>
        (test.Count > 0 ? test[0] : null) switch
        {
            null or "NONE" => null,
            "CMD" => [.. test.Skip(1)],
            "CMD-SHELL" => [.. shell, .. test.Skip(1)],
            _ => [.. shell, string.Join(' ', test)],
        };

    private static TimeSpan Choose(long? serviceMs, long? imageNs, long defaultMs) =>
        TimeSpan.FromMilliseconds(serviceMs > 0 ? serviceMs.Value : imageNs > 0 ? imageNs.Value / NanosecondsPerMillisecond : defaultMs);
}

/// <summary>The progress of a container's health check.</summary>
/// <param name="Health">The present verdict.</param>
/// <param name="FailuresInRow">The number of failures in a row. Failures soon after the container's start are not
/// counted, because it may not be ready yet.</param>
/// <param name="Probes">The number of probes so far.</param>
public readonly record struct HealthProgress(Model.Health Health, int FailuresInRow, int Probes)
{
    private static readonly TimeSpan s_firstWait = TimeSpan.FromMilliseconds(200);

    public static HealthProgress Starting => new(Model.Health.Starting, 0, 0);

    public int SuccessesInRow { get; private init; }

    /// <summary>Returns the progress after one more probe. <paramref name="age"/> is the time from the container's
    /// start to the end of this probe. Failures soon after the start are not counted.</summary>
    public HealthProgress After(bool passed, HealthCheck check, TimeSpan age)
    {
        if (passed)
            return new(SuccessesInRow + 1 >= check.Successes ? Model.Health.Healthy : Health, 0, Probes + 1) { SuccessesInRow = SuccessesInRow + 1 };
        if (Health == Model.Health.Starting && age < Leniency(check))
            return this with { Probes = Probes + 1, SuccessesInRow = 0 };
        var failures = FailuresInRow + 1;
        return new(failures >= check.Retries ? Model.Health.Unhealthy : Health, failures, Probes + 1);
    }

    /// <summary>
    /// Returns the time until the next probe. A new container is probed early and then less and less often, so that it
    /// gets traffic soon after it is ready. Failures do not count until the start period or the first regular interval
    /// is over.
    /// </summary>
    public TimeSpan Wait(HealthCheck check, TimeSpan age)
    {
        if (Probes == 0 && age < check.InitialDelay)
            return check.InitialDelay - age;
        if (Health == Model.Health.Unhealthy)
            return check.ReturnInterval ?? check.Interval;
        if (Health != Model.Health.Starting || age >= Leniency(check))
            return check.Interval;
        var most = check.StartInterval < check.Interval ? check.StartInterval : check.Interval;
        var wait = new Backoff(s_firstWait, most).After(Probes + 1);
        var left = Leniency(check) - age;
        return wait < left ? wait : left;
    }

    private static TimeSpan Leniency(HealthCheck check) => check.StartPeriod > check.Interval ? check.StartPeriod : check.Interval;
}
