using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Adds demands, pauses, undoes, stops and updates of images to the usual requests and failures.</summary>
internal static class ChangeStory
{
    /// <summary>Only seeds from this one on have the story, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 5_000_000_000_000_000;

    public static void Begin(SimulatedCluster cluster, long untilMs)
    {
        var meanMs = cluster.Dice.Of(2000, 5000);
        for (long atMs = 4000; atMs < untilMs; atMs += cluster.Dice.Wait(meanMs))
            cluster.Time.After(atMs, () => Act(cluster));
    }

    public static void Describe(NodeDescription description, Dice dice)
    {
        description.Isolations.Add(new IsolationTrial { Level = Isolation.User });
        (description.LimitsEgress, description.ChangesEgress) = (true, dice.Chance(80));
    }

    /// <summary>Gives more services a list and a monitor, if the run has this story.</summary>
    public static StackSpec WithPolicies(SimulatedCluster cluster, StackSpec stack)
    {
        foreach (var service in stack.Services.Where(_ => cluster.ChangesStacks))
        {
            service.Egress = cluster.Dice.Chance(25) ? ChooseList(cluster.Dice) : null;
            if (cluster.Dice.Chance(30))
                (service.Update ??= new RolloutPolicy()).MonitorMs = 3000;
        }
        return stack;
    }

    public static EgressList ChooseList(Dice dice) =>
        new EgressList { Allowed = { dice.Of("a.test", "b.test"), dice.Of("c.test:443", "192.0.2.0/24") } };

    private static void Act(SimulatedCluster cluster)
    {
        if (Choose(cluster, cluster.Log.Newest) is { } action)
            cluster.User.Ask(action);
    }

    private static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) => cluster.Dice.Between(1, 12) switch
    {
        <= 4 => DemandIsolation.Choose(cluster),
        <= 6 => Users.SteerRollout.Of(cluster, seen, RolloutVerb.RolloutPause),
        7 => Users.SteerRollout.Of(cluster, seen, RolloutVerb.RolloutUndo),
        8 => Users.SwitchStack.Choose(cluster, seen),
        9 => EditList(cluster, seen),
        _ => UpdateDigest.Choose(cluster, seen),
    };

    private static ApplyStack? EditList(SimulatedCluster cluster, ClusterState seen)
    {
        if (cluster.Dice.Of(seen.Stacks.Values, _ => true)?.Spec.Clone() is not { } stack)
            return null;
        foreach (var service in stack.Services.Where(each => each.Egress is not null))
            service.Egress = ChooseList(cluster.Dice);
        return new ApplyStack(stack);
    }
}
