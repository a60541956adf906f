using System.Globalization;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>A service of Swarm or of Compose, or a single container. It becomes one service.</summary>
/// <param name="Name">The name within its stack.</param>
/// <param name="Containers">All its containers, also those that have ended.</param>
/// <param name="Service">The inspection of a service of Swarm, or null.</param>
internal sealed record Workload(string Name, IReadOnlyList<DockerContainer> Containers, RequestJson? Service = null)
{
    /// <summary>No node fulfils this constraint, so it stops a global service, which cannot be scaled.</summary>
    public const string StopConstraint = "node.id==moved-to-orchestrator";

    public RequestJson Spec => Service?["Spec"] ?? RequestJson.Parse([]);

    public bool IsRunning => Containers.Any(container => container.IsRunning);

    public bool IsJob => Spec["Mode"]["ReplicatedJob"].Exists || Spec["Mode"]["GlobalJob"].Exists;

    /// <summary>The containers that have the present data, in the order of their slots. Swarm keeps the containers of
    /// earlier tasks, also on nodes that the service has left.</summary>
    public IReadOnlyList<DockerContainer> Present
    {
        get
        {
            if (Service is null || IsRunning)
                return [.. Containers.Where(container => container.IsRunning == IsRunning).OrderBy(SlotOf)];
            return [.. Containers.OrderBy(each => each.Json["Created"].Text, StringComparer.Ordinal).TakeLast(1)];
        }
    }

    /// <summary>Changes with the settings, but not when the workload is stopped or started.</summary>
    public string Settings => Service is null ? string.Join(' ', Containers.Select(each => each.Id).Order())
        : string.Join(' ', Service["ID"].Text, Spec["TaskTemplate"].Copy("ContainerSpec")?.ToJsonString(),
            Spec["TaskTemplate"].Copy("Networks")?.ToJsonString(), Spec["EndpointSpec"].Copy("Ports")?.ToJsonString());

    /// <summary>Changes whenever the workload may have written to its data.</summary>
    public string Activity
    {
        get
        {
            var starts = Containers.Select(each => each.Json["State"]["StartedAt"].Text).Order(StringComparer.Ordinal);
            // Swarm removes the containers of a service that is scaled down.
            return Spec["Mode"]["Replicated"].Exists
                ? string.Create(CultureInfo.InvariantCulture, $"{IsRunning} {Service!["Version"]["Index"].Number}")
                : $"{IsRunning} {starts.LastOrDefault()}";
        }
    }

    private static int SlotOf(DockerContainer container)
    {
        var task = container.Label("com.docker.swarm.task.name").Split('.');
        var number = task is [.., var slot, _] ? slot : container.Label("com.docker.compose.container-number");
        return int.TryParse(number, CultureInfo.InvariantCulture, out var found) ? found : 0;
    }
}
