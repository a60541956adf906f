using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Sleeping;

/// <summary>Decides which services can sleep, and checks the settings of <c>x-orc-sleep</c>.</summary>
public static class SleepRules
{
    /// <summary>Returns why the service cannot sleep, as the end of "x-orc-sleep cannot be used", or null.</summary>
    public static string? FindObstacle(StackSpec stack, ServiceSpec service) => service switch
    {
        { Mode: ServiceMode.Global } => "with `deploy.mode: global`, because such a service works for its node",
        _ when service.Job is not null || IsAwaited(stack, service) => "for a job, because a job ends by itself",
        { NetworkMode.Length: > 0 } or { Networks.Count: 0 } =>
            "with `network_mode`, because only a virtual IP notices new connections",
        { DnsRoundRobin: true } => "with `endpoint_mode: dnsrr`, because only a virtual IP notices new connections",
        { StableIdentity: true } => "with a stable identity, because the name of a single replica wakes nothing",
        _ when service.HasStandby() => "with a standby, because that is for services that must always run",
        _ when service.Ports.Any(port => port.Protocol != Protocol.Tcp) =>
            "with a UDP or SCTP port, because only TCP connections wake a service",
        _ when service.Ports.Any(port => port.Mode == PortMode.Host) =>
            "with a port in `mode: host`, because such a port closes with its replica",
        _ => null,
    };

    internal static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        if (service.Sleep is not { } sleep)
            yield break;
        if (FindObstacle(stack, service) is { } obstacle)
            yield return $"x-orc-sleep cannot be used {obstacle}";
        if (service.StaysAwake)
            yield return "x-orc-sleep is both on and off";
        if (sleep.AfterMs is not (0 or (>= SleepSpecs.TimeMsMin and <= SleepSpecs.AfterMsMax)))
            yield return $"x-orc-sleep after is {Amount.Time(sleep.AfterMs)}; it must be 1s to 30d";
        if (sleep.TimeoutMs is not (0 or (>= SleepSpecs.TimeMsMin and <= SleepSpecs.TimeoutMsMax)))
            yield return $"x-orc-sleep timeout is {Amount.Time(sleep.TimeoutMs)}; it must be 1s to 1h";
        if (sleep.Queue is < 0 or > SleepSpecs.QueueMax)
            yield return $"x-orc-sleep queue is {sleep.Queue}; it must be 1 to {SleepSpecs.QueueMax}";
        if (sleep.CpuPercent is < 0 or > SleepSpecs.CpuPercentMax)
            yield return $"x-orc-sleep cpu is {sleep.CpuPercent}%; it must be 1% to {SleepSpecs.CpuPercentMax}%";
        if (sleep.Ignore.Count > SleepSpecs.ListMax || !sleep.Ignore.All(SleepSpecs.IsPath))
            yield return $"x-orc-sleep ignore must be at most {SleepSpecs.ListMax} exact paths, such as /healthz";
        if (sleep.With.Count > SleepSpecs.ListMax)
            yield return $"x-orc-sleep with has {sleep.With.Count} services; it may have {SleepSpecs.ListMax}";
        else if (sleep.With.FirstOrDefault(name => !IsOther(stack, service, name)) is { } unknown)
            yield return $"x-orc-sleep with names '{unknown}', which is no other service of the stack";
    }

    private static bool IsOther(StackSpec stack, ServiceSpec service, string name) =>
        name != service.Name && stack.Services.Any(other => other.Name == name);

    internal static bool IsAwaited(StackSpec stack, ServiceSpec service) =>
        stack.Services.SelectMany(other => other.DependsOn).Any(needed =>
            needed.Service == service.Name && needed.Condition == DependencyCondition.ServiceCompletedSuccessfully);
}
