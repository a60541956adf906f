using Orchestrator.Engine.Containers;
using Orchestrator.Linux;

namespace Orchestrator.Local.Health;

/// <summary>Runs the probes of one container. The startup probe comes first, and then the others run in
/// parallel.</summary>
/// <param name="container">The running container.</param>
/// <param name="plan">The probes and their settings.</param>
/// <param name="probeOf">Creates the client for a probe.</param>
/// <param name="report">Called when a probe changes the health or readiness of the container, with the probe's output.
/// Calls never overlap.</param>
/// <param name="time">The clock for the pauses between probes.</param>
internal sealed class ReplicaHealth(
    IContainer container, ProbePlan plan, Func<ProbeKind, HealthCheck, IHealthProbe> probeOf,
    Action<ProbeKind, Model.Health, string> report, TimeProvider time)
{
    private readonly Lock _lock = new();

    /// <summary>Called with the probe's output before a startup or liveness probe ends the container. If it returns
    /// true, the probe goes on instead. Calls never overlap with each other or with reports.</summary>
    public Func<string, bool>? Spares { get; init; }

    /// <param name="known">The last health that was found before the agent restarted, or the initial one.</param>
    /// <param name="cancellationToken">Ends the probes.</param>
    /// <returns>Completes when the container has ended.</returns>
    public async Task RunAsync(Model.Health known, CancellationToken cancellationToken)
    {
        var sinceMs = RunningTime.StartedMs(container, time);
        if (plan.Startup is { } startup && known != Model.Health.Healthy)
        {
            await AskAsync(ProbeKind.Startup, startup, known, sinceMs, cancellationToken);
            sinceMs = time.NowMs();
        }
        var readiness = plan.Readiness is { } ready ? AskAsync(ProbeKind.Readiness, ready, Model.Health.Starting, sinceMs, cancellationToken) : Task.CompletedTask;
        if (plan.Liveness is { } liveness)
            await AskAsync(ProbeKind.Liveness, liveness, plan.FirstLiveness(known), sinceMs, cancellationToken);
        await readiness;
    }

    private async Task AskAsync(ProbeKind kind, HealthCheck check, Model.Health known, long sinceMs, CancellationToken cancellationToken)
    {
        using var probe = probeOf(kind, check);
        var monitor = new HealthMonitor(container, check, probe)
        {
            SinceMs = sinceMs, Time = time, Spares = kind == ProbeKind.Readiness ? null : IsSpared,
        };
        await monitor.RunAsync(known, (health, output) => Report(kind, health, output), cancellationToken, once: kind == ProbeKind.Startup);
    }

    private bool IsSpared(string output)
    {
        lock (_lock)
            return Spares?.Invoke(output) == true;
    }

    private void Report(ProbeKind kind, Model.Health health, string output)
    {
        lock (_lock)
            report(kind, health, output);
    }
}
