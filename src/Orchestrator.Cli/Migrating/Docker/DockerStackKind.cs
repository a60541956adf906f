namespace Orchestrator.Cli.Migrating.Docker;

internal enum DockerStackKind
{
    Swarm,

    /// <summary>A service from `docker service create`.</summary>
    Service,
    Compose,

    /// <summary>The containers from `docker run` of one machine.</summary>
    Containers,
}
