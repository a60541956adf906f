using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Adds a stack whose volumes have a standby, and failures that are long enough for failovers.</summary>
internal static class StandbyStory
{
    /// <summary>Only seeds from this one on have the stack, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 1_000_000_000_000_000;

    // A copy becomes older than the usual max_loss in this time.
    private const long AgingMs = 21_000;

    public static void Begin(SimulatedCluster cluster, long untilMs)
    {
        cluster.Time.After(1200, () => cluster.User.Ask(new ApplyStack(Stack(cluster.Dice))));
        Disturb(cluster, cluster.Dice.Between(6000, 12_000), untilMs);
    }

    public static void Disturb(SimulatedCluster cluster, long fromMs, long untilMs)
    {
        for (var atMs = fromMs; atMs < untilMs; atMs += cluster.Dice.Between(3000, 25_000))
            cluster.Time.After(atMs, () => Disturb(cluster, untilMs));
    }

    public static StackSpec Stack(Dice dice)
    {
        var policy = new StandbyPolicy { MaxLossMs = dice.Of(0, 20_000, 20_000, 20_000, 30_000) };
        var stack = new StackSpec { Name = "vault", Networks = { new NetworkSpec { Name = "default" } } };
        stack.Volumes.Add([new() { Name = "a", Standby = policy }, new() { Name = "b", Standby = policy }]);
        stack.Services.Add(Service("db", policy, "a", "b"));
        if (dice.Chance(40))
            stack.Services.Add(Service("web", policy, "b"));
        else
            stack.Services[0].StableIdentity = dice.Chance(40);
        return stack;
    }

    private static ServiceSpec Service(string name, StandbyPolicy policy, params string[] volumes) => new()
    {
        Name = name, Replicas = 1, Networks = { new NetworkAttachment { Network = "default" } },
        Container = new()
        {
            Image = SimulatedProgram.Image(SimulatedProgram.Good, 1), StopGracePeriodMs = 3000,
            Mounts = { volumes.Select(v => new MountSpec { Source = v, Target = $"/{v}", Standby = policy }) },
        },
    };

    private static void Disturb(SimulatedCluster cluster, long untilMs)
    {
        if (cluster.Dice.Of(StandbyGroups.Of(cluster.Log.Newest), _ => true) is not { } group)
            return;
        var owner = cluster.Machine(group.OwnerId)!;
        var lastsMs = Math.Min(cluster.Dice.Between(10_000, 55_000), untilMs - cluster.Time.NowMs);
        string[] servers = [.. cluster.Servers.Select(server => server.Name)], standby = [group.Record.NodeId];
        switch (cluster.Dice.Between(1, 6))
        {
            case 1:
                cluster.User.Ask(new DrainNode(owner.Name, Availability.Drain, null));
                break;
            case 2:
                owner.PowerOff();
                cluster.Time.After(lastsMs, () => owner.PowerOn(wiped: false));
                break;
            case 6 when lastsMs > AgingMs:
                Cut(cluster, owner.Name, group.Record.NodeId, lastsMs);
                cluster.Time.After(AgingMs, owner.PowerOff);
                cluster.Time.After(lastsMs, () => owner.PowerOn(wiped: false));
                break;
            case var kind:
                foreach (var other in kind == 3 ? servers : kind == 4 ? standby : [.. servers, .. standby])
                    Cut(cluster, owner.Name, other, lastsMs);
                break;
        }
    }

    public static void Cut(SimulatedCluster cluster, string from, string to, long lastsMs)
    {
        cluster.Trace.Write("net", $"cut {from}>{to} for {lastsMs} ms");
        cluster.Network.Cut(from, to);
        cluster.Time.After(lastsMs, () => cluster.Network.Heal(from, to));
    }
}
