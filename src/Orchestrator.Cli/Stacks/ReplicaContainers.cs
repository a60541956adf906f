using System.Text.Json.Nodes;
using Orchestrator.Cli.Containers;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Cli.Stacks;

/// <summary>Shows a replica as the container that Docker Compose would have made.</summary>
internal static class ReplicaContainers
{
    /// <param name="service">It has the present ports. Null means those that the replica began with.</param>
    public static LocalContainer Of(Replica replica, Service? service)
    {
        var (spec, seen) = (replica.Spec ?? service?.Spec ?? new ServiceSpec(), replica.Observed ?? new Observed());
        var (container, ports) = (spec.Container?.Clone() ?? new ContainerSpec(), (service?.Spec ?? spec).Ports);
        container.Image = Text.Image(container);
        container.Labels["com.docker.compose.project"] = container.Labels["com.docker.stack.namespace"] = replica.Stack;
        container.Labels["com.docker.compose.service"] = ServiceOf(replica);
        container.Labels["com.docker.compose.container-number"] = $"{replica.Slot}";
        return new LocalContainer
        {
            Id = replica.Id, Name = ComposeNames.Of(replica), State = StateOf(replica),
            Spec = new LocalSpec
            {
                Container = container, Limits = spec.Limits, Network = spec.NetworkMode, Ports = { ports },
                Restart = new LocalRestart
                {
                    Policy = PolicyOf(spec.Restart), Attempts = spec.Restart?.MaxAttempts ?? 0,
                },
            },
            Health = (LocalHealth)seen.Health, CreatedMs = replica.CreatedMs, StartedMs = seen.StartedMs,
            FinishedMs = seen.FinishedMs, ExitCode = seen.ExitCode, OomKilled = seen.OomKilled, Error = seen.Message,
            Restarts = replica.FailuresInRow + seen.Restarts, Pid = seen.Pid, ImageDigest = container.ImageDigest,
            Address = seen.Addresses.Values.FirstOrDefault(""), Addresses = { seen.Addresses },
            Ports = { ports.Where(port => port.Published > 0) }, Command = { container.Entrypoint, container.Command },
            Mounts = { container.Mounts.Select(mount => MountOf(replica.Stack, mount)) },
        };
    }

    /// <summary>Returns the name in the file, which a run shares with its service.</summary>
    public static string ServiceOf(Replica replica) => replica.Service.Split('@')[0];

    /// <summary>Returns the keys of <c>docker compose ps</c>, which include those of <c>docker ps</c>.</summary>
    public static RowFacts FactsOf(Replica replica, Service? service, bool isWhole)
    {
        var container = Of(replica, service);
        var facts = ContainerRows.FactsOf(container, isWhole);
        var fields = facts.Fields;
        (fields["Name"], fields["Project"], fields["Service"]) = (container.Name, replica.Stack, ServiceOf(replica));
        fields["Health"] = container is { State: LocalState.LocalRunning, Health: not LocalHealth.None }
            ? ContainerWords.Health(container.Health) : "";
        (fields["ExitCode"], fields["Publishers"]) = (container.ExitCode, JsonOutput.List(container.Ports, Publisher));
        facts.Searched["name"] =
        [
            .. facts.Searched["name"], $"{replica.Stack}_{Text.Name(replica)}",
            .. replica.Spec?.Networks.SelectMany(network => network.Aliases) ?? [],
        ];
        facts.Searched["desired-state"] = [replica.Desired == DesiredState.DesiredShutdown ? "shutdown" : "running"];
        return facts;
    }

    public static LocalState StateOf(Replica replica) => replica.State() switch
    {
        ReplicaState.Running => LocalState.LocalRunning,
        _ when !replica.IsLive() => LocalState.LocalExited,
        _ => replica.FailuresInRow > 0 ? LocalState.LocalRestarting : LocalState.LocalCreated,
    };

    private static JsonObject Publisher(PortSpec port) => new JsonObject
    {
        ["URL"] = ContainerWords.HostIp(port), ["TargetPort"] = port.Target, ["PublishedPort"] = port.Published,
        ["Protocol"] = port.Protocol.ToString().ToLowerInvariant(),
    };

    private static LocalMount MountOf(string stack, MountSpec mount) => new LocalMount
    {
        Type = mount.Type, Name = VolumeNames.Of(stack, mount) ?? "", Source = mount.Source, Target = mount.Target,
        ReadOnly = mount.ReadOnly,
    };

    private static LocalRestartPolicy PolicyOf(RestartPolicy? policy) => policy?.Condition switch
    {
        RestartCondition.None => LocalRestartPolicy.Never,
        RestartCondition.OnFailure => LocalRestartPolicy.OnFailed,
        _ => LocalRestartPolicy.Always,
    };
}
