using Orchestrator.Model;
using Orchestrator.Model.Sleeping;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Lets services sleep, and sends them requests at random moments through random machines.</summary>
internal static class SleepStory
{
    /// <summary>Only seeds from this one on have the story, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 4_000_000_000_000_000;

    /// <summary>Returns whether only servers and sessions fail in this run, so that no request may be lost.</summary>
    public static bool IsGentle(SimulatedCluster cluster) =>
        cluster is { Sleeps: true, ChangesStacks: false } && cluster.Seed % 2 == 1;

    public static void Begin(SimulatedCluster cluster, long untilMs)
    {
        cluster.Time.After(1200, () => cluster.User.Ask(new ApplyStack(WithSleep(cluster, Stack(cluster.Dice)))));
        var meanMs = cluster.Dice.Of(1000, 2000, 4000);
        for (long atMs = 3000; atMs < untilMs; atMs += cluster.Dice.Wait(meanMs))
            cluster.Time.After(atMs, () => SendRequest(cluster));
        for (long atMs = 4000; atMs < untilMs && IsGentle(cluster); atMs += cluster.Dice.Between(2000, 20_000))
            cluster.Time.After(atMs, () => Disturb(cluster));
    }

    /// <summary>Gives a short idle time to each service that can sleep, if the run has this story.</summary>
    public static StackSpec WithSleep(SimulatedCluster cluster, StackSpec stack)
    {
        foreach (var service in stack.Services.Where(s => cluster.Sleeps && SleepRules.FindObstacle(stack, s) is null))
            service.Sleep = new SleepSpec { AfterMs = cluster.Dice.Between(1000, 2500) };
        return stack;
    }

    private static StackSpec Stack(Dice dice)
    {
        var (web, db) = (Service("web", dice.Between(1, 3)), Service("db", 1));
        web.DependsOn.Add(new Dependency { Service = db.Name, Required = true });
        return new StackSpec
        {
            Name = "wiki", Networks = { new NetworkSpec { Name = "default" } }, Services = { db, web },
        };
    }

    private static ServiceSpec Service(string name, int replicas) => new ServiceSpec
    {
        Name = name, Replicas = replicas, Networks = { new NetworkAttachment { Network = "default" } },
        Container = new ContainerSpec
        {
            Image = SimulatedProgram.Image(SimulatedProgram.Good, 1), StopGracePeriodMs = 3000,
        },
    };

    private static void SendRequest(SimulatedCluster cluster)
    {
        if (cluster.Dice.Of(cluster.Machines, machine => machine.IsOn) is { } entry
            && cluster.Dice.Of(entry.Routes.Endpoints, _ => true) is { } service)
            entry.Routes.Accept(service.ServiceId, lastsMs: cluster.Dice.Of(5, 5, 50, 400, 6000));
    }

    private static void Disturb(SimulatedCluster cluster)
    {
        if (cluster.Dice.Chance(30))
            cluster.Network.Break(cluster.Dice.Of<SimulatedMachine>(cluster.Machines).Name);
        else if (cluster.Dice.Chance(50))
            cluster.Log.HoldElection();
        else if (cluster.Log.Leader is { IsRunning: true } leader)
        {
            leader.Crash(machine: false);
            cluster.Time.After(cluster.Dice.Between(50, 2000), leader.Restart);
        }
    }
}
