using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Releases one stack again and again, with other ports, networks, constraints and programs, and takes
/// releases back.</summary>
internal static class ReleaseStory
{
    /// <summary>Only seeds from this one on have the story, so that each lower seed keeps its run.</summary>
    public const ulong FirstSeed = 6_000_000_000_000_000;

    /// <summary>From this seed on, the stack has the recommended defaults in place of its own keys.</summary>
    public const ulong FirstSeedWithDefaults = 6_500_000_000_000_000;

    public const string Stack = "live";

    /// <summary>Returns whether nothing fails in this run but the released programs.</summary>
    public static bool IsGentle(SimulatedCluster cluster) => cluster.Releases && cluster.Seed % 2 == 1;

    public static void Begin(SimulatedCluster cluster, long untilMs)
    {
        var releases = new ReleaseChoice(cluster.Dice, IsGentle(cluster))
        {
            HasDefaults = cluster.Seed >= FirstSeedWithDefaults,
        };
        cluster.Time.After(1500, () => cluster.User.Ask(new ApplyStack(releases.First())));
        var meanMs = cluster.Dice.Of(3000, 8000);
        for (long atMs = 10_000; atMs < untilMs; atMs += cluster.Dice.Wait(meanMs))
            cluster.Time.After(atMs, () => cluster.User.Ask(Choose(cluster, releases, cluster.Log.Newest)));
    }

    private static UserAction Choose(SimulatedCluster cluster, ReleaseChoice releases, ClusterState seen)
    {
        if (seen.Stacks.GetValueOrDefault(Stack) is not { } stack)
            return new ApplyStack(releases.First());
        return cluster.Dice.Between(1, 10) switch
        {
            <= 2 => new ReturnStack(cluster.Rules, isAutomatic: true),
            3 => new ReturnStack(cluster.Rules, isAutomatic: false),
            4 when seen.Services.GetValueOrDefault($"{Stack}/web") is { } web =>
                new Users.SteerRollout(web, cluster.Dice.Of(RolloutVerb.RolloutUndo, RolloutVerb.RolloutRestart))
                {
                    IsGapless = true,
                },
            _ => new ApplyStack(releases.Next(stack.Spec)),
        };
    }
}
