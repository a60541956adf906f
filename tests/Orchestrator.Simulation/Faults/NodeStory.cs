using Orchestrator.Model;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Lets workers reboot, lose power, fill up, break, and lose each other or their servers. One event follows
/// the other, with a pause between them.</summary>
internal sealed class NodeStory(SimulatedCluster cluster)
{
    /// <summary>Only seeds from this one on have the story, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 7_000_000_000_000_000;

    public const string Stack = "site";
    public const long MemoryBytes = 4L << 30;

    private const long PauseMs = 25_000;

    private long _untilMs;

    /// <summary>Whether nothing else fails in this run, and no other user acts.</summary>
    public bool IsGentle => cluster.Seed % 2 == 1;

    /// <summary>The present event, or the last one during the pause after it.</summary>
    public NodeEvent Event { get; private set; }

    private long NowMs => cluster.Time.NowMs;

    public void Begin(long untilMs)
    {
        _untilMs = untilMs;
        cluster.Time.After(2500, () => cluster.User.Ask(new ApplyStack(CreateStack())));
        cluster.Time.After(PauseMs, Next);
    }

    /// <summary>Returns the nodes whose containers the machine has not reached for a long time.</summary>
    public IEnumerable<string> FindUnreached(SimulatedMachine machine) => cluster.Machines
        .Where(other => other != machine && (IsKnownAsCut(other) || IsKnownAsCut(machine))).Select(other => other.Name);

    private static ServiceSpec CreateService(string name, int replicas, long memoryBytes = 0) => new ServiceSpec
    {
        Name = name,
        Replicas = replicas,
        Networks = { new NetworkAttachment { Network = "default" } },
        Reservations = memoryBytes == 0 ? null : new Resources { MemoryBytes = memoryBytes },
        Container = new ContainerSpec
        {
            Image = SimulatedProgram.Image(SimulatedProgram.Good, 100), StopGracePeriodMs = 3000,
        },
    };

    // Each machine has room for one replica of db or api, so a replica of api always wants the room of db.
    private StackSpec CreateStack()
    {
        var (db, cache) = (CreateService("db", 1, 3L << 30), CreateService("cache", 1));
        db.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data" });
        cache.Container.UnnamedVolumes.Add("/cache");
        var api = CreateService("api", cluster.Machines.Count - 1, 3L << 30);
        return new StackSpec
        {
            Name = Stack,
            Services = { CreateService("web", cluster.Dice.Between(2, 4)), CreateService("solo", 1), cache, db, api },
            Networks = { new NetworkSpec { Name = "default" } },
            Volumes = { new VolumeSpec { Name = "data" } },
        };
    }

    private bool IsKnownAsCut(SimulatedMachine machine) =>
        machine.Ailment is { Kind: AilmentKind.Cut } cut && NowMs >= cut.KnownMs;

    private void Next()
    {
        if (NowMs >= _untilMs || ChooseMachine() is not { } machine)
            return;
        Event = cluster.Dice.Of(
            NodeEvent.Reboot, NodeEvent.Reboot, NodeEvent.PowerLoss, NodeEvent.PowerLoss, NodeEvent.PowerCutOfSite,
            NodeEvent.Ailment, NodeEvent.Ailment, NodeEvent.Ailment, NodeEvent.AilmentOfAll, NodeEvent.NoServers);
        cluster.Trace.Write(machine.Name, $"event {Event}");
        var lastsMs = Event switch
        {
            NodeEvent.Reboot => Reboot(machine),
            NodeEvent.PowerLoss => SwitchOff([machine]),
            NodeEvent.PowerCutOfSite => SwitchOff([.. cluster.Machines]),
            NodeEvent.Ailment => Ail([machine], cluster.Dice.Of(Enum.GetValues<AilmentKind>())),
            NodeEvent.AilmentOfAll => Ail([.. cluster.Machines], cluster.Dice.Of(Enum.GetValues<AilmentKind>())),
            _ => StopServers(machine),
        };
        cluster.Time.After(lastsMs + PauseMs, Next);
    }

    // The cache returns to an earlier node only if its nodes are lost again and again.
    private SimulatedMachine? ChooseMachine() => (cluster.Dice.Chance(50)
            ? cluster.Machines.FirstOrDefault(each => each.Running.Any(c => c.Assignment.Service == "cache")) : null)
        ?? cluster.Dice.Of(cluster.Machines, each => each.IsOn);

    private long Reboot(SimulatedMachine machine)
    {
        var offMs = cluster.Dice.Of(2000, 10_000, 30_000);
        machine.Agent?.Do(() => new SimulatedStop(machine.Agent!).Drain(() => cluster.Time.After(0, () =>
        {
            machine.PowerOff();
            cluster.Time.After(offMs, () => machine.PowerOn(wiped: false));
        })));
        return offMs + 10_000;
    }

    private long SwitchOff(List<SimulatedMachine> machines)
    {
        foreach (var machine in machines)
        {
            machine.PowerOff();
            cluster.Time.After(cluster.Dice.Between(25_000, 45_000), () => machine.PowerOn(wiped: false));
        }
        return 45_000;
    }

    private long Ail(List<SimulatedMachine> machines, AilmentKind kind)
    {
        var ailment = new Ailment(kind, NowMs);
        var lastsMs = ailment.KnownMs - NowMs + cluster.Dice.Of(15_000, 30_000, 90_000);
        cluster.Trace.Write(machines[0].Name, $"has {kind} for {lastsMs} ms");
        machines.ForEach(machine => machine.Ailment = ailment);
        cluster.Time.After(lastsMs, () => machines.ForEach(machine => machine.Ailment = null));
        cluster.Time.After(ailment.KnownMs - NowMs + cluster.Dice.Between(0, 14_000), ScaleWeb);
        return lastsMs;
    }

    private void ScaleWeb()
    {
        if (NowMs < _untilMs && cluster.Log.Newest.Services.GetValueOrDefault($"{Stack}/web") is { } web)
            cluster.User.Ask(new Users.ScaleService(web, web.Spec.Replicas > 5 ? 2 : web.Spec.Replicas + 3));
    }

    private long StopServers(SimulatedMachine machine)
    {
        foreach (var server in cluster.Servers.Where(server => server.IsRunning))
        {
            server.Crash(machine: true);
            cluster.Time.After(30_000, server.Restart);
        }
        cluster.Time.After(cluster.Dice.Between(3500, 15_000), () =>
        {
            if (machine.Running.FirstOrDefault() is { } container)
                machine.End(container, 1);
        });
        return 30_000;
    }
}
