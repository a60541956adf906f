using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Holds the machines of a Docker host or a Swarm, and its services, configs and secrets.</summary>
/// <param name="Machines">The machine that the user has named comes first.</param>
internal sealed record DockerSurvey(IReadOnlyList<DockerMachine> Machines)
{
    public IReadOnlyList<RequestJson> Services { get; init; } = [];

    /// <summary>The networks that services join.</summary>
    public IReadOnlyList<RequestJson> ServiceNetworks { get; init; } = [];

    public IReadOnlyList<RequestJson> Configs { get; init; } = [];

    public IReadOnlyList<RequestJson> Secrets { get; init; } = [];

    public IEnumerable<DockerContainer> Containers =>
        Machines.SelectMany(machine => machine.Containers.Select(json => new DockerContainer(machine, json)));
}
