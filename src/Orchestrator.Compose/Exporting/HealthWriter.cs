using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Users;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the health check and the probes of a service.</summary>
internal static class HealthWriter
{
    public static Section Write(ContainerSpec container) => new Section
    {
        { "healthcheck", container.Healthcheck is { } check ? Check(check) : null },
        { "x-orc-probes", container.Probes is { } probes ? Probes(probes) : null },
    };

    private static YamlMapping Check(Healthcheck check) => new Section
    {
        { "test", check.Test is ["CMD-SHELL", [_, ..] line] ? Text(line) : Words(check.Test) },
        { "interval", Time(check.IntervalMs) },
        { "timeout", Time(check.TimeoutMs) },
        { "retries", check.Retries },
        { "start_period", Time(check.StartPeriodMs) },
        { "start_interval", Time(check.StartIntervalMs) },
    }.Node;

    private static YamlMapping Probes(Probes probes) => new Section
    {
        { "startup", Probe(probes.Startup) },
        { "readiness", Probe(probes.Readiness) },
        { "liveness", Probe(probes.Liveness) },
    }.Node;

    private static YamlMapping? Probe(Probe? probe) => probe is null ? null : new Section
    {
        { "http", probe.Http is { } http ? Http(http) : null },
        { "tcp", probe.Tcp },
        {
            "grpc",
            probe.Grpc is { } grpc
                ? new Section { { "port", grpc.Port }, { "service", grpc.Service } }.Shorten("port") : null
        },
        { "exec", probe.Exec is ["/bin/sh", "-c", [_, ..] line] ? Text(line) : Words(probe.Exec) },
        { "initial_delay", Time(probe.InitialDelayMs) },
        { "interval", Time(probe.IntervalMs) },
        { "timeout", Time(probe.TimeoutMs) },
        { "failures", probe.Failures },
        { "successes", probe.Successes },
    }.Node;

    // A path with a query can be hidden, so it needs a key of its own.
    private static YamlNode Http(HttpProbe http) =>
        http is { Headers.Count: 0, Status.Count: 0, Path: not SpecValues.Hidden }
        && !http.Path.Any(c => c == '?' || char.IsWhiteSpace(c))
            ? Text(If(http.Scheme == "https", "https://") + Invariant($":{http.Port}{http.Path}"))
            : new Section
            {
                { "port", http.Port },
                { "path", http.Path },
                { "scheme", http.Scheme },
                { "headers", Map(http.Headers) },
                { "status", List(http.Status.Select(status => Number(status))) },
            }.Node;
}
