using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Holds the containers, volumes, networks and images that one Docker Engine has listed.</summary>
/// <param name="Name">The machine's host name, which is made unique within its Swarm.</param>
/// <param name="Info">The answer to GET /info.</param>
internal sealed record DockerMachine(string Name, RequestJson Info)
{
    /// <summary>The inspections of all containers.</summary>
    public IReadOnlyList<RequestJson> Containers { get; init; } = [];

    public IReadOnlyList<RequestJson> Volumes { get; init; } = [];

    public IReadOnlyList<RequestJson> Networks { get; init; } = [];

    /// <summary>The inspections of the images that containers and services use.</summary>
    public IReadOnlyList<RequestJson> Images { get; init; } = [];

    /// <summary>The mounted paths without their symbolic links, as far as the user may read these.</summary>
    public IReadOnlyDictionary<string, string> RealPaths { get; init; } = new Dictionary<string, string>();

    public string SwarmId => Info["Swarm"]["NodeID"].Text;

    /// <summary>True if built images have a digest, too, so that a digest does not prove a registry.</summary>
    public bool HasContainerdStore => Info["DriverStatus"].Items
        .Any(pair => pair.Texts is ["driver-type", "io.containerd.snapshotter.v1"]);

    public string UsualCgroupMode => Info["CgroupVersion"].Text == "2" ? "private" : "host";

    public RequestJson? FindVolume(string name) => Volumes.FirstOrDefault(volume => volume["Name"].Text == name);
}
