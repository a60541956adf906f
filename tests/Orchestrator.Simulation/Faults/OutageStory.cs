using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Faults;

/// <summary>Follows some runs after they have recovered. Its failures last for longer than an alert may take.</summary>
internal static class OutageStory
{
    public const long LastsMs = 190_000;

    private const ulong EveryNthSeed = 16;

    public static bool IsPlayedIn(SimulatedCluster cluster) =>
        cluster is { HasStandbys: false, Loss: null } && cluster.Seed % EveryNthSeed == 0;

    /// <summary>One machine may be lost. After the message about it, programs stop being ready.</summary>
    public static void Begin(SimulatedCluster cluster)
    {
        if (cluster.Dice.Chance(70) && cluster.Dice.Of(cluster.Machines, machine => machine.IsOn) is { } lost)
        {
            lost.IsLostForGood = true;
            lost.PowerOff();
        }
        cluster.Time.After(cluster.Dice.Between(0, 60_000), () =>
        {
            foreach (var container in cluster.Machines.SelectMany(machine => machine.Containers.Values))
                container.IsBusy = true;
        });
    }
}
