using System.Globalization;

namespace Orchestrator.Model.Stacks;

/// <summary>The fields for probes and autoscaling, as text for users.</summary>
internal static class HealthFields
{
    public static void Add(Dictionary<string, string> fields, ServiceSpec spec)
    {
        fields["x-orc-autoscale"] = spec.Autoscale is { } scale ? Autoscale(scale) : "";
        var probes = spec.Container?.Probes;
        fields["x-orc-probes"] = string.Join(", ", new[] { ("startup", probes?.Startup), ("readiness", probes?.Readiness), ("liveness", probes?.Liveness) }
            .Where(p => p.Item2 is not null).Select(p => $"{p.Item1} {Probe(p.Item2!)}"));
    }

    private static string Autoscale(Autoscale scale) => string.Create(CultureInfo.InvariantCulture, $"{scale.Min}-{scale.Max} cpu {scale.CpuPercent}% memory {scale.MemoryPercent}% rps {scale.RequestsPerSecond}")
        + (scale.DownAfterMs > 0 ? $" down_after {Amount.Seconds(scale.DownAfterMs)}" : "") + (scale.HasWarmupMs ? $" warmup {Amount.Seconds(scale.WarmupMs)}" : "");

    private static string Probe(Probe probe) => Asked(probe) + string.Create(CultureInfo.InvariantCulture,
        $" interval {Amount.Seconds(probe.IntervalMs)} timeout {Amount.Seconds(probe.TimeoutMs)} failures {probe.Failures} successes {probe.Successes}")
        + (probe.InitialDelayMs > 0 ? $" initial_delay {Amount.Seconds(probe.InitialDelayMs)}" : "");

    private static string Asked(Probe probe) => probe switch
    {
        { Http: { } http } => string.Create(CultureInfo.InvariantCulture, $"{(http.Scheme.Length > 0 ? http.Scheme : "http")} :{http.Port}{http.Path.Split('?')[0]}")
            + (http.Status.Count > 0 ? $" status {string.Join(" ", http.Status)}" : ""),
        { Tcp: > 0 } => string.Create(CultureInfo.InvariantCulture, $"tcp {probe.Tcp}"),
        { Grpc: { } grpc } => string.Create(CultureInfo.InvariantCulture, $"grpc {grpc.Port} {grpc.Service}").TrimEnd(),
        _ => "exec",
    };
}
