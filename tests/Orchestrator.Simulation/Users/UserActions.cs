using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Lists the kinds of requests, and how often each is chosen. To add a kind, write a class and add a line
/// here.</summary>
internal static class UserActions
{
    private static readonly (int Weight, Func<SimulatedCluster, ClusterState, UserAction?> Choose)[] s_kinds =
    [
        (5, ApplyStack.Choose),
        (6, UpdateImage.Choose),
        (6, ScaleService.Choose),
        (3, SteerRollout.Choose),
        (1, RemoveStack.Choose),
        (1, RemoveService.Choose),
        (3, DrainNode.Choose),
        (2, LabelNode.Choose),
        (3, RemoveNode.Choose),
        (1, SetRebalancing.Choose),
    ];

    /// <summary>Chooses a random request. Returns null if the state has no object for it.</summary>
    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen)
    {
        var at = cluster.Dice.Between(1, s_kinds.Sum(k => k.Weight));
        foreach (var (weight, choose) in s_kinds)
            if ((at -= weight) <= 0)
                return choose(cluster, seen);
        return null;
    }
}
