using System.Text.Json.Nodes;
using Orchestrator.DockerApi.BuildKit;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Images;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Building;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi;

/// <summary>Lists all routes. The first route that matches a request handles it.</summary>
internal static class DockerRoutes
{
    public static IEnumerable<ApiRoute> Create(
        MachineUseCases machine, ImageBuilder builder, BuildKitServer buildKit, SwarmAccess swarm, HostFacts facts) =>
    [
        .. new SystemRoutes(machine, swarm, facts).All, .. new EventRoutes(machine, swarm.Watch).All,
        .. new ContainerRoutes(machine, facts.Clock).All, .. new LifecycleRoutes(machine).All,
        .. new AttachRoutes(machine).All, .. new ExecRoutes(machine, facts.Clock).All,
        .. new ArchiveRoutes(machine).All, .. new StatsRoutes(machine, facts.Clock).All,
        .. new ImageRoutes(machine).All, .. new TransferRoutes(machine).All, .. new BuildRoutes(machine, builder).All,
        .. new VolumeRoutes(machine, swarm).All, .. new NetworkRoutes(machine, swarm).All,
        .. new CheckpointRoutes(machine).All, .. buildKit.Routes,
        .. new NodeRoutes(swarm).All, .. new TaskRoutes(swarm, machine.Networks).All,
        .. new ServiceRoutes(swarm, machine.Networks).All,
        .. new SecretRoutes(swarm, SecretKind.Secret).All, .. new SecretRoutes(swarm, SecretKind.Config).All,
        ApiRoute.Unsupported("GET /images/search", "searching is not supported; use the registry's web page"),
        MissingPlugin("GET /plugins/*/json"), MissingPlugin("DELETE /plugins/*"), MissingPlugin("POST /plugins/*/set"),
        MissingPlugin("POST /plugins/*/enable"), MissingPlugin("POST /plugins/*/disable"),
        ApiRoute.Unsupported("POST /plugins/*", "Docker's plugins are not supported"),
        new("GET /plugins", call => call.AnswerAsync(new JsonArray()), RouteAccess.OwnStack),
    ];

    private static ApiRoute MissingPlugin(string pattern) => new(
        pattern, call => throw DockerException.NoPlugin(call.Name, "plugins are not supported"), RouteAccess.OwnStack);
}
