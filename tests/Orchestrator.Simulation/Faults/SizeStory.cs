using Orchestrator.Model;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Faults;

/// <summary>Adds services that fill the memory of their machines, and two stacks that compete for GPUs.</summary>
internal static class SizeStory
{
    public const ulong FirstSeed = 8_500_000_000_000_000;

    private const string Large = "large";
    private const long GrowsMs = 40_000;

    public static void Describe(NodeDescription description, Dice dice) =>
        description.GenericResources["gpu"] = dice.Between(0, 3);

    /// <summary>The program of "s3" grows to three times 300 MiB.</summary>
    public static long BytesOf(Replica replica, long nowMs) => replica.Stack != Large ? 0
        : (replica.Service[^1] - '0') % 5 * (300L << 20) * Math.Clamp(nowMs - replica.RunningMs, 0, GrowsMs) / GrowsMs;

    public static void Begin(SimulatedCluster cluster, long untilMs)
    {
        StackSpec[] stacks =
        [
            CreateStack(Large, Enumerable.Range(1, 4).Select(number => CreateService($"s{number}", 1, ""))),
            CreateStack("photos", [CreateService("learn", 2, "any"), CreateReserving("keep")]),
            CreateStack("videos", [CreateService("code", 1, "any,any"), CreateService("show", 1, "any")]),
        ];
        foreach (var stack in stacks)
            cluster.Time.After(cluster.Dice.Between(1500, 3000), () => cluster.User.Ask(new ApplyStack(stack)));
        cluster.Time.After(untilMs / 4, () =>
        {
            if (cluster.Machines.Count < SimulatedCluster.MachinesMax)
                cluster.AddMachine();
        });
    }

    private static StackSpec CreateStack(string name, IEnumerable<ServiceSpec> services) =>
        new StackSpec { Name = name, Services = { services }, Networks = { new NetworkSpec { Name = "default" } } };

    private static ServiceSpec CreateReserving(string name) =>
        new ServiceSpec(CreateService(name, 1, "")) { Reservations = new Resources { Generic = { ["gpu"] = 1 } } };

    private static ServiceSpec CreateService(string name, int replicas, string gpus) => new ServiceSpec
    {
        Name = name, Replicas = replicas, Networks = { new NetworkAttachment { Network = "default" } },
        Container = new ContainerSpec
        {
            Image = SimulatedProgram.Image(SimulatedProgram.Good, 100), StopGracePeriodMs = 3000, Gpus = gpus,
        },
    };
}
