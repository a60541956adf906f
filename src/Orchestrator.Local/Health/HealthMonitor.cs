using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Local.Health;

/// <summary>Probes one running container until it ends.</summary>
internal sealed class HealthMonitor(IContainer container, HealthCheck check, IHealthProbe probe)
{
    /// <summary>Creates a monitor that probes the container by a command.</summary>
    public HealthMonitor(ContainerEngine engine, Container container, HealthCheck check, ILogger logger)
        : this(container, check, new CommandProbe(engine, container, check.Command, logger))
    {
    }

    /// <summary>The time on the boot clock from which the start period and the first probes are counted.</summary>
    public long SinceMs { get; init; } = RunningTime.StartedMs(container, BootTime.Provider);

    public TimeProvider Time { get; init; } = BootTime.Provider;

    /// <summary>Called after each probe, with the number of failures in a row.</summary>
    public Action<Model.HealthProbeResult, int>? Probed { get; set; }

    /// <summary>Called with the output of the probe before the container becomes unhealthy. If it returns true, the
    /// container keeps its health, and its failures are counted anew.</summary>
    public Func<string, bool>? Spares { get; init; }

    /// <param name="known">The last health that was found before the agent restarted, or None.</param>
    /// <param name="report">Called at every change of health, with the output of the last probe.</param>
    /// <param name="cancellationToken">Ends the monitoring.</param>
    /// <param name="isPaused">Returns whether the container is paused. A paused container is not probed, and results of
    /// running probes are ignored.</param>
    /// <param name="once">If true, the method returns when the container is healthy for the first time.</param>
    public async Task RunAsync(
        Model.Health known, Action<Model.Health, string> report, CancellationToken cancellationToken, Func<bool>? isPaused = null, bool once = false)
    {
        var progress = HealthProgress.Starting with { Health = known == Model.Health.None ? Model.Health.Starting : known };
        while (!container.Ended.IsCompleted && !(once && progress.Health == Model.Health.Healthy))
        {
            await Task.WhenAny(container.Ended, Task.Delay(progress.Wait(check, Age), Time, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
            if (container.Ended.IsCompleted)
                return;
            var freezes = container.Freezes;
            if (container.IsFrozen || isPaused?.Invoke() == true)
                continue;
            var startedMs = Time.GetUtcNow().ToUnixTimeMilliseconds();
            var (passed, output) = await ProbeAsync(cancellationToken);
            if (container.Freezes != freezes || isPaused?.Invoke() == true)
                continue;
            var next = progress.After(passed, check, Age);
            if (!container.Ended.IsCompleted)
                Probed?.Invoke(Describe(startedMs, output), next.FailuresInRow);
            if (next.Health == Model.Health.Unhealthy && !container.Ended.IsCompleted && Spares?.Invoke(output) == true)
                next = next with { Health = progress.Health, FailuresInRow = 0 };
            if (next.Health != progress.Health && !container.Ended.IsCompleted)
                report(next.Health, passed ? "" : output);
            progress = next;
        }
    }

    private TimeSpan Age => Time.Since(SinceMs);

    private Model.HealthProbeResult Describe(long startedMs, string output) => new()
    {
        StartedMs = startedMs, FinishedMs = Time.GetUtcNow().ToUnixTimeMilliseconds(), ExitCode = probe.ExitCode ?? -1,
        Output = output,
    };

    private async Task<(bool Passed, string Output)> ProbeAsync(CancellationToken cancellationToken)
    {
        using var limit = new TimeLimit(check.Timeout, Time, cancellationToken);
        try
        {
            return await probe.AskAsync(limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (false, $"{probe.Subject} took longer than {check.Timeout.TotalSeconds} s");
        }
    }
}
