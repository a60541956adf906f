using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Chooses random specs. Together they use every rule for placing, starting and restarting replicas.</summary>
internal static class SpecChoice
{
    private static readonly string[] s_names = ["web", "db", "job"];

    public static IReadOnlyList<string> Zones { get; } = ["a", "b"];

    public static StackSpec Stack(Dice dice, string name)
    {
        // The small subnet of "blog" tests how nodes get addresses only when they need them.
        var spec = new StackSpec { Name = name, Networks = { new NetworkSpec { Name = "default", Subnet = name == "blog" ? "172.28.0.0/24" : "" } } };
        foreach (var service in s_names.Take(dice.Between(1, s_names.Length)))
            spec.Services.Add(Service(
                dice, name, service, spec.Services.Where(s => !s.IsScheduled()).Select(s => s.Name).ToList()));
        if (dice.Chance(30))
            AddSecret(spec, dice.Of<ServiceSpec>(spec.Services), $"v{dice.Between(1, 3)}");
        if (spec.Services.Any(s => s.Container.Mounts.Count > 0))
            spec.Volumes.Add(new VolumeSpec { Name = "data" });
        return spec;
    }

    /// <summary>Returns a random image. The programs of most images run well.</summary>
    public static string Image(Dice dice) =>
        SimulatedProgram.Image(dice.Chance(65) ? SimulatedProgram.Good : dice.Of(SimulatedProgram.Kinds), dice.Between(1, 9));

    public static string Describe(ServiceSpec spec) => $"{spec.Name} {(spec.Mode == ServiceMode.Global ? "global" : spec.Replicas)} x {spec.Container.Image}"
        + (spec.Reservations is { } r ? $" reserving {Amount.Cpus(r.NanoCpus)} {Amount.Bytes(r.MemoryBytes)}" : "")
        + (spec.Constraints.Count > 0 ? $" on {spec.Constraints[0]}" : "")
        + (spec.DependsOn.Count > 0 ? $" after {spec.DependsOn[0].Service} {spec.DependsOn[0].Condition}{(spec.DependsOn[0].Restart ? " restart" : "")}" : "")
        + (spec.Restart is { } restart ? $" restart {restart.Condition} {restart.DelayMs} {restart.MaxAttempts}" : "")
        + (spec.Update is { } u ? $" update {u.Parallelism} {u.Order} {u.FailureAction} monitor {u.MonitorMs} delay {u.DelayMs} ratio {u.MaxFailurePpm} deadline {u.ProgressDeadlineMs} canary {u.Canary}" : "")
        + (spec.Update?.BlueGreen == true
            ? $" blue-green{(spec.Update.ManualPromotion ? " by word" : "")} keep {spec.Update.KeepOldMs}" : "")
        + (spec.MinAvailable > 0 ? $" keeping {spec.MinAvailable}{(spec.MinAvailablePercent ? "%" : "")}" : "")
        + (spec.Priority != 0 ? $" priority {spec.Priority}{(spec.Preempts ? " preempting" : "")}" : "")
        + (spec.Job?.Cron is { } cron ? $" {cron.Schedule} overlap {cron.Overlap}" : "")
        + (spec.Container.Healthcheck is not null ? " checked" : "") + (spec.Container.Probes is not null ? " probed" : "") + (spec.Ports.Count > 0 ? " port" : "")
        + (spec.StableIdentity ? " stable" : "");

    private static void AddSecret(StackSpec stack, ServiceSpec service, string version)
    {
        stack.Secrets.Add(new SecretSpec { Name = "key", Version = version });
        service.Container.Secrets.Add(new SecretMount { Source = "key", Target = "/run/secrets/key", Version = version });
    }

    private static RestartPolicy Restart(Dice dice) => new()
    {
        Condition = dice.Of(Enum.GetValues<RestartCondition>()),
        DelayMs = dice.Of(0, 500, 3000),
        MaxAttempts = dice.Of(0, 0, 3),
        WindowMs = dice.Of(0, 0, 5000),
    };

    private static Probes Probes(Dice dice) => new()
    {
        Startup = dice.Chance(50) ? new() { Tcp = 80, IntervalMs = 1000, Failures = 5 } : null,
        Readiness = new() { Tcp = 80, IntervalMs = 1000, Failures = dice.Between(1, 3), Successes = dice.Between(1, 2) },
        Liveness = dice.Chance(50) ? new() { Tcp = 80, IntervalMs = 2000, Failures = 2 } : null,
    };

    private static RolloutPolicy Rollout(Dice dice)
    {
        var policy = Rolling(dice);
        if (dice.Chance(30))
            (policy.BlueGreen, policy.ManualPromotion, policy.KeepOldMs) =
                (true, dice.Chance(30), dice.Of(0, 3000, 20_000));
        else if (dice.Chance(20))
            policy.Canary = dice.Between(1, 2);
        return policy;
    }

    private static RolloutPolicy Rolling(Dice dice) => new()
    {
        Parallelism = dice.Between(0, 3),
        DelayMs = dice.Of(0, 0, 1500),
        FailureAction = dice.Of(Enum.GetValues<FailureAction>()),
        MonitorMs = dice.Of(0, 0, 3000),
        MaxFailurePpm = dice.Of(0, 0, 300_000),
        Order = dice.Of(Enum.GetValues<RolloutOrder>()),
        ProgressDeadlineMs = dice.Of(0, 8000, 20_000),
    };

    private static void Schedule(Dice dice, ServiceSpec spec)
    {
        spec.Container.Image = SimulatedProgram.Image(dice.Of(SimulatedProgram.Finishing, SimulatedProgram.Finishing, SimulatedProgram.Crashing, SimulatedProgram.Missing), 1);
        spec.Restart = new() { Condition = dice.Of(RestartCondition.OnFailure, RestartCondition.None), MaxAttempts = 2 };
        spec.Ports.Clear();
        spec.Job = new()
        {
            Parallelism = dice.Of(0, 1, 2),
            Cron = new()
            {
                Schedule = $"@every {dice.Of(2, 5, 20)}s",
                Overlap = dice.Of(Overlap.Forbid, Overlap.Allow, Overlap.Replace),
                SkipMissed = dice.Chance(30),
                Keep = dice.Of(0, 1),
            },
        };
        // A fourth choice above would change the story of each known seed.
        if (spec.Job.Cron is { Overlap: Overlap.Forbid, SkipMissed: true })
            spec.Job.Cron.Overlap = Overlap.Queue;
    }

    private static ServiceSpec Service(Dice dice, string stack, string name, List<string> before)
    {
        var spec = new ServiceSpec { Name = name, Replicas = dice.Between(0, 5), Container = new() { Image = Image(dice), StopGracePeriodMs = 3000 } };
        spec.Networks.Add(new NetworkAttachment { Network = "default" });
        if (dice.Chance(60))
            spec.Reservations = new() { NanoCpus = dice.Between(0, 3) * 500_000_000L, MemoryBytes = dice.Between(0, 4) * (512L << 20) };
        if (dice.Chance(25))
            spec.Constraints.Add($"node.labels.zone{dice.Of("==", "!=")}{dice.Of(Zones)}");
        if (dice.Chance(25))
            spec.Restart = Restart(dice);
        if (dice.Chance(12))
            spec.Mode = ServiceMode.Global;
        if (dice.Chance(35))
            spec.Update = Rollout(dice);
        if (dice.Chance(40))
            spec.Container.Healthcheck = new() { Test = { "CMD", "check" }, IntervalMs = 2000, TimeoutMs = 1000, Retries = 2, StartPeriodMs = 1000 };
        else if (dice.Chance(40))
            spec.Container.Probes = Probes(dice);
        if (dice.Chance(15))
        {
            // The choice follows from an earlier one, so that fixed seeds keep their other choices.
            spec.Container.Mounts.Add(spec.Container.Healthcheck is null && spec.Container.Probes is null
                ? new MountSpec { Type = MountType.Bind, Source = $"/srv/{stack}", Target = "/data" }
                : new MountSpec { Type = MountType.Volume, Source = "data", Target = "/data" });
            spec.VolumeOverlap = spec.Replicas == 4;
        }
        if (dice.Chance(15))
            spec.Ports.Add(new PortSpec { Target = 80, Published = 8080, Mode = PortMode.Host });
        if (dice.Chance(15))
            Schedule(dice, spec);
        if (before.Count > 0 && dice.Chance(25))
            spec.DependsOn.Add(new Dependency { Service = dice.Of<string>(before), Required = true, Condition = dice.Of(Enum.GetValues<DependencyCondition>()), Restart = dice.Chance(30) });
        if (spec is { Mode: ServiceMode.Replicated, Job: null } && dice.Chance(25))
            MakeStable(spec);
        if (dice.Chance(30))
            (spec.Priority, spec.Preempts) = (dice.Of(-20, 5, 10, 50), dice.Chance(60));
        if (dice.Chance(25))
            (spec.MinAvailable, spec.MinAvailablePercent) = dice.Chance(50) ? (dice.Between(1, 3), false) : (50, true);
        return spec;
    }

    private static void MakeStable(ServiceSpec spec)
    {
        (spec.StableIdentity, spec.FenceAfterMs) = (true, StableIdentity.FenceAfterMsMin);
        if (spec.Update is { } update)
            (update.Order, update.BlueGreen) = (RolloutOrder.StopFirst, false);
    }
}
