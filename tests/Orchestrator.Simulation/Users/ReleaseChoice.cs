using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Chooses the releases of a stack with a web service, a database, a migration, and work that a long restart
/// delay repeats.</summary>
internal sealed class ReleaseChoice(Dice dice, bool startsFirst)
{
    private static readonly string[] Programs =
    [
        SimulatedProgram.Good, SimulatedProgram.Good, SimulatedProgram.Slow, SimulatedProgram.Slow,
        SimulatedProgram.Late, SimulatedProgram.Crashing, SimulatedProgram.Missing,
    ];

    private int _release = 100;

    public bool HasDefaults { get; init; }

    public StackSpec First()
    {
        var (web, db) = (Service("web", SimulatedProgram.Good), Service("db", SimulatedProgram.Good));
        var (job, tick) = (Service("job", SimulatedProgram.Finishing), Service("tick", SimulatedProgram.Finishing));
        var order = startsFirst ? RolloutOrder.StartFirst : dice.Of(Enum.GetValues<RolloutOrder>());
        web.Replicas = dice.Between(1, 3);
        web.Ports.Add(new PortSpec { Published = 8000, Target = 80 });
        web.Update = new RolloutPolicy
        {
            Order = order, FailureAction = dice.Of(FailureAction.Pause, FailureAction.Rollback),
        };
        web.Rollback = new RolloutPolicy { Order = order };
        db.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data" });
        (job.Job, job.Restart) = (new JobSpec(), new RestartPolicy { Condition = RestartCondition.OnFailure });
        tick.Restart = new RestartPolicy { DelayMs = 40_000 };
        if (HasDefaults)
            Simplify(web, db);
        return Resolve(new StackSpec
        {
            Name = ReleaseStory.Stack, Services = { web, db, job, tick },
            Networks = { new NetworkSpec { Name = "default" }, new NetworkSpec { Name = "front" } },
            Volumes = { new VolumeSpec { Name = "data" } },
        });
    }

    public StackSpec Next(StackSpec last)
    {
        var next = last.WithoutDefaults();
        _release++;
        foreach (var service in next.Services)
            if (service.Name == "web")
                ChangeWeb(service);
            else if (dice.Chance(40))
                SetImage(service, service.Name == "db" ? SimulatedProgram.Good : SimulatedProgram.Finishing);
        return Resolve(next);
    }

    // Reservations leave some clusters without room for a further replica.
    private void Simplify(ServiceSpec web, ServiceSpec db)
    {
        (web.Update, web.Rollback, web.Replicas) = (null, null, dice.Of(1, 1, 2, 6));
        if (!startsFirst && dice.Chance(40))
            web.Reservations = new Resources { NanoCpus = dice.Of(1, 2) * 1_000_000_000L };
        if (dice.Chance(30))
            web.DependsOn.Add(new Dependency { Service = db.Name });
        db.StableIdentity = dice.Chance(40);
    }

    // Some releases lack the defaults, like those that a server of 0.7.0 resolves.
    private StackSpec Resolve(StackSpec stack)
    {
        if (HasDefaults && (startsFirst || dice.Chance(85)))
            RecommendedDefaults.Fill(stack, new WrittenKeys());
        return stack;
    }

    private void ChangeWeb(ServiceSpec web)
    {
        web.Constraints.Clear();
        if (dice.Chance(35))
            web.Constraints.Add($"node.labels.zone=={dice.Of("a", "b", "nowhere")}");
        if (dice.Chance(15))
            return;
        SetImage(web, dice.Of(Programs));
        web.Ports[0].Target = dice.Of(80, 8080);
        web.Networks[0].Network = dice.Of("default", "front");
    }

    private void SetImage(ServiceSpec service, string program) =>
        (service.Container.Image, service.Container.ImageDigest) = (SimulatedProgram.Image(program, _release), "");

    private ServiceSpec Service(string name, string program) => new ServiceSpec
    {
        Name = name, Replicas = 1, Networks = { new NetworkAttachment { Network = "default" } },
        Container = new ContainerSpec { Image = SimulatedProgram.Image(program, _release), StopGracePeriodMs = 3000 },
    };
}
