using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Asks a calm cluster for a forecast, and then lets it happen: a machine or a zone loses its power, or a node
/// is drained. All programs work, because a forecast assumes that.</summary>
internal sealed class LossStory(SimulatedCluster cluster)
{
    /// <summary>Only seeds from this one on have the story, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 9_000_000_000_000_000;

    // Replicas spread out a minute after a node's return. No lease and no move takes as long as the quiet time.
    private const long CalmMs = 65_000, QuietMs = 45_000, MaxWaitMs = 600_000;

    public bool HasStandbys => cluster.Seed % 4 >= 2;

    /// <summary>The forecast, once its event has had all its effects.</summary>
    public Forecast? Fulfilled { get; private set; }

    /// <summary>The state from which the forecast was made.</summary>
    public ClusterState Before { get; private set; } = ClusterState.Empty;

    /// <summary>True if one node is lost, and no failure came before. Otherwise chance orders the moves, such as by
    /// the time that each container needs to stop.</summary>
    public bool HasOneOrder { get; private set; } = true;

    /// <summary>Applies the stacks. In some runs, failures leave them crowded or without a standby.</summary>
    /// <returns>The time at which the failures end.</returns>
    public long Begin(long troubleMs)
    {
        List<StackSpec> stacks = [CreateStack("shop"), CreateStack("blog")];
        if (HasStandbys)
            stacks.Add(StandbyStory.Stack(cluster.Dice));
        foreach (var stack in stacks)
            cluster.Time.After(cluster.Dice.Between(1200, 3000), () => cluster.User.Ask(new ApplyStack(stack)));
        cluster.Start();
        if (cluster.Dice.Chance(70))
            return 5000;
        HasOneOrder = false;
        cluster.Time.After(5000, () => cluster.Trouble(troubleMs, 5000));
        return troubleMs;
    }

    /// <param name="runUntil">Lets the time pass.</param>
    public void Play(Action<long> runUntil)
    {
        AwaitQuiet(runUntil, cluster.Log.Newest.Unsteady.IsEmpty ? 5000 : CalmMs);
        Before = WithServers(cluster.Log.Newest);
        if (cluster.Dice.Of(Before.Nodes.Values, node => node.Answers()) is not { } node)
            return;
        var leader = cluster.Log.Leader!;
        var facts = new ForecastFacts(leader.WallMs, cluster.Limits, leader.Work!.Standbys());
        var forecaster = cluster.Rules.Forecaster(Before, facts);
        var forecast = cluster.Dice.Chance(30) ? Drain(forecaster, node) : Lose(forecaster, node);
        cluster.Trace.Write("forecast", $"{forecast}");
        AwaitQuiet(runUntil, QuietMs);
        Fulfilled = forecast;
        cluster.Checks.CheckAll();
    }

    private Forecast Drain(Forecaster forecaster, Node node)
    {
        int? deadlineMs = cluster.Dice.Chance(25) ? cluster.Dice.Of(0, 30_000) : null;
        cluster.User.Ask(new DrainNode(node.Id, Availability.Drain, deadlineMs) { MovesVolumes = true });
        HasOneOrder = false;
        return forecaster.Drain([node], deadlineMs);
    }

    private Forecast Lose(Forecaster forecaster, Node node)
    {
        var lost = MachineSet.Find(Before, cluster.Dice.Chance(25) ? $"zone={node.Labels["zone"]}" : node.Id);
        if (cluster.Dice.Chance(15))
            foreach (var server in cluster.Servers.Where(_ => cluster.Dice.Chance(60)))
                lost = lost.With(MachineSet.Find(Before, server.Name));
        foreach (var machine in lost.Nodes.Select(each => cluster.Machine(each.Id)!))
        {
            machine.IsLostForGood = true;
            machine.PowerOff();
        }
        foreach (var server in cluster.Servers.IntersectBy(lost.Servers.Select(each => each.Id), each => each.Name))
            server.Crash(machine: true);
        HasOneOrder &= lost.Nodes.Count == 1;
        return forecaster.Lose(lost);
    }

    private void AwaitQuiet(Action<long> runUntil, long quietMs)
    {
        var (beganMs, sinceMs, seen) = (cluster.Time.NowMs, cluster.Time.NowMs, cluster.Log.Newest.Replicas);
        while (cluster.Time.NowMs - sinceMs < quietMs && cluster.Time.NowMs - beganMs < MaxWaitMs)
        {
            runUntil(cluster.Time.NowMs + 1000);
            if (cluster.Log.Newest.Replicas != seen)
                (sinceMs, seen) = (cluster.Time.NowMs, cluster.Log.Newest.Replicas);
        }
    }

    // The simulated servers do not join, so the state does not list them.
    private ClusterState WithServers(ClusterState state)
    {
        var snapshot = state.ToSnapshot();
        var servers = cluster.Servers.Select(server => new ServerMember { Id = server.Name, Hostname = server.Name });
        snapshot.Cluster = new Cluster(snapshot.Cluster) { Servers = { servers } };
        return ClusterState.FromSnapshot(snapshot);
    }

    private StackSpec CreateStack(string name)
    {
        var stack = SpecChoice.Stack(cluster.Dice, name);
        foreach (var service in stack.Services)
            (service.Container.Image, service.Job) = (SimulatedProgram.Image(SimulatedProgram.Good, 1), null);
        return stack;
    }
}
