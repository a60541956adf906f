using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the keys that tell where, when and how often a service runs.</summary>
internal static class DeployWriter
{
    public static Section Write(ServiceSpec spec, ShortStack stack)
    {
        var restart = spec.Restart ?? new RestartPolicy();
        var isWritten = !restart.Equals(DefaultRestart(spec)) || stack.Writes(spec, DefaultKeys.RestartKey);
        var needsPolicy = restart.DelayMs > 0 || restart.WindowMs > 0
            || restart is { MaxAttempts: > 0, Condition: not RestartCondition.OnFailure };
        return new Section
        {
            { "x-orc-cron", spec.Job?.Cron is { } cron ? Cron(cron) : null },
            { "x-orc-parallelism", spec.Job?.Parallelism ?? 0 },
            { "x-orc-deadline", Time(spec.Job?.DeadlineMs ?? 0) },
            { "x-orc-identity", If(spec.StableIdentity, "stable") },
            { "x-orc-fence-after", Time(spec.FenceAfterMs) },
            { "x-orc-volume-overlap", spec.VolumeOverlap },
            { "restart", If(!needsPolicy && isWritten, ShortRestart(restart)) },
            { "deploy", Deploy(spec, needsPolicy ? restart : null, stack) },
        };
    }

    private static Section Deploy(ServiceSpec spec, RestartPolicy? restart, ShortStack stack) => new Section
    {
        { "mode", ModeOf(spec) },
        { "replicas", spec.Replicas == (spec.Autoscale?.Min ?? 1) ? null : Number(spec.Replicas) },
        { "x-orc-autoscale", spec.Autoscale is { } scale ? Autoscale(scale) : null },
        { "endpoint_mode", If(spec.DnsRoundRobin, "dnsrr") },
        {
            "resources",
            new Section { { "limits", Limits(spec.Limits) }, { "reservations", Reservations(spec.Reservations) } }
        },
        { "placement", Placement(spec) },
        { "restart_policy", restart is null ? null : Restart(restart) },
        { "update_config", Rollout(spec.Update, key => stack.Writes(spec, DefaultKeys.Update, key)) },
        { "rollback_config", Rollout(spec.Rollback, key => stack.Writes(spec, DefaultKeys.Rollback, key)) },
        { "labels", Map(spec.Labels) },
    };

    private static string ModeOf(ServiceSpec spec) => (spec.Mode, IsJobMode(spec)) switch
    {
        (ServiceMode.Global, true) => "global-job",
        (ServiceMode.Global, false) => "global",
        (_, var isJob) => If(isJob, "replicated-job"),
    };

    private static bool IsJobMode(ServiceSpec spec) => spec.Job is { Cron: null };

    private static RestartPolicy DefaultRestart(ServiceSpec spec) => new RestartPolicy
    {
        Condition = spec.Job switch
        {
            null => RestartCondition.Any,
            { Cron: null } => RestartCondition.OnFailure,
            _ => RestartCondition.None,
        },
    };

    private static string ShortRestart(RestartPolicy restart) => restart.Condition switch
    {
        RestartCondition.None => "no",
        RestartCondition.OnFailure => "on-failure" + If(restart.MaxAttempts > 0, Invariant($":{restart.MaxAttempts}")),
        _ => "always",
    };

    private static YamlMapping Restart(RestartPolicy restart) => new Section
    {
        {
            "condition",
            restart.Condition == RestartCondition.None
                ? "none" : If(restart.Condition == RestartCondition.OnFailure, "on-failure")
        },
        { "delay", Time(restart.DelayMs) },
        { "max_attempts", restart.MaxAttempts },
        { "window", Time(restart.WindowMs) },
    }.Node;

    private static YamlNode Cron(CronSpec cron) => new Section
    {
        { "schedule", cron.Schedule },
        { "time_zone", cron.TimeZone },
        { "overlap", If(cron.Overlap != Overlap.Forbid, cron.Overlap.ToString().ToLowerInvariant()) },
        { "missed", If(cron.SkipMissed, "skip") },
        { "keep", cron.Keep },
    }.Shorten("schedule");

    private static YamlMapping Autoscale(Autoscale scale) => new Section
    {
        { "min", scale.Min },
        { "max", scale.Max },
        { "cpu", Percent(scale.CpuPercent) },
        { "memory", Percent(scale.MemoryPercent) },
        { "rps", scale.RequestsPerSecond },
        { "down_after", Time(scale.DownAfterMs) },
        { "warmup", If(scale.HasWarmupMs, TimeOrZero(scale.WarmupMs)) },
    }.Node;

    // A spec with empty limits differs from one without them, and the difference would replace the replicas.
    private static YamlMapping? Limits(Resources? limits)
    {
        if (limits is null)
            return null;
        var section = new Section
        {
            { "cpus", Cores(limits.NanoCpus) }, { "memory", Size(limits.MemoryBytes) }, { "pids", limits.Pids },
        };
        return section.IsEmpty && !limits.Equals(new Resources()) ? null : section.Node;
    }

    private static Section Reservations(Resources? reserved) => reserved is null ? [] : new Section
    {
        { "cpus", reserved.Equals(new Resources()) ? Number(0) : Cores(reserved.NanoCpus) },
        { "memory", Size(reserved.MemoryBytes) },
        { "generic_resources", List(reserved.Generic.OrderBy(g => g.Key, StringComparer.Ordinal).Select(Generic)) },
    };

    private static YamlNode? Cores(long nanoCpus) => nanoCpus == 0 ? null : Number(nanoCpus / 1e9m);

    private static YamlMapping Generic(KeyValuePair<string, long> asked) => new Section
    {
        { "discrete_resource_spec", new Section { { "kind", asked.Key }, { "value", asked.Value } } },
    }.Node;

    private static Section Placement(ServiceSpec spec) => new Section
    {
        { "constraints", List(spec.Constraints) },
        { "preferences", List(spec.Spread.Select(field => new Section { { "spread", field } }.Node)) },
        { "max_replicas_per_node", spec.MaxReplicasPerNode },
        { "x-orc-affinity", Several(spec.Affinity) },
        { "x-orc-anti-affinity", Several(spec.AntiAffinity) },
        { "x-orc-strategy", If(spec.Strategy == PlacementStrategy.Binpack, "binpack") },
        { "x-orc-priority", spec.Priority },
        { "x-orc-preemption", spec.Preempts },
        { "x-orc-min-available", If(spec.MinAvailablePercent, Invariant($"{spec.MinAvailable}%")) },
        { "x-orc-min-available", spec.MinAvailablePercent ? 0 : spec.MinAvailable },
    };

    private static YamlMapping? Rollout(RolloutPolicy? policy, Func<string, bool> isWritten) =>
        policy is null ? null : Rollout(policy, isWritten(DefaultKeys.Order), isWritten(DefaultKeys.FailureKey));

    private static YamlMapping Rollout(RolloutPolicy policy, bool hasOrder, bool hasAction) => new Section
    {
        { "parallelism", policy.HasParallelism ? Number(policy.Parallelism) : null },
        { "parallelism", If(!policy.HasParallelism, Percent(policy.ParallelismPercent)) },
        { "delay", Time(policy.DelayMs) },
        { "order", policy.Order == RolloutOrder.StartFirst ? "start-first" : If(hasOrder, "stop-first") },
        {
            "failure_action",
            If(policy.FailureAction != FailureAction.Pause || hasAction, $"{policy.FailureAction}".ToLowerInvariant())
        },
        { "monitor", Time(policy.MonitorMs) },
        { "max_failure_ratio", policy.MaxFailurePpm == 0 ? null : Number(policy.MaxFailurePpm / 1e6m) },
        { "x-orc-progress-deadline", Time(policy.ProgressDeadlineMs) },
        { "x-orc-canary", policy.Canary },
        { "x-orc-canary-traffic", Percent(policy.CanaryPercent) },
        { "x-orc-blue-green", policy.BlueGreen },
        { "x-orc-promote", If(policy.ManualPromotion, "manual") },
        { "x-orc-keep-old", If(policy.HasKeepOldMs, TimeOrZero(policy.KeepOldMs)) },
        { "x-orc-run-again", policy.RunsAgain },
    }.Node;
}
