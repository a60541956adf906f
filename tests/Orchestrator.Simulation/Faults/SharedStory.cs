using Orchestrator.Model;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Faults;

/// <summary>Gives the stories of standbys and leases a volume that replicas on all machines share.</summary>
internal static class SharedStory
{
    public const ulong FirstSeed = LeaseStory.FirstSeed + (StandbyStory.FirstSeed / 2);

    public static StackSpec Stack(Dice dice)
    {
        var policy = new StandbyPolicy { MaxLossMs = dice.Of(0, 20_000, 20_000, 20_000, 30_000) };
        var volume = new VolumeSpec { Name = "uploads", Shared = true, Standby = policy };
        return new StackSpec
        {
            Name = "site", Networks = { new NetworkSpec { Name = "default" } }, Volumes = { volume },
            Services = { Service("web", dice.Between(2, 4), volume), Service("worker", 1, volume) },
        };
    }

    private static ServiceSpec Service(string name, int replicas, VolumeSpec volume) => new ServiceSpec
    {
        Name = name, Replicas = replicas, Networks = { new NetworkAttachment { Network = "default" } },
        Container = new ContainerSpec
        {
            Image = SimulatedProgram.Image(SimulatedProgram.Good, 1), StopGracePeriodMs = 3000,
            Mounts =
            {
                new MountSpec { Source = volume.Name, Target = "/up", SharedVolume = true, Standby = volume.Standby },
            },
        },
    };
}
