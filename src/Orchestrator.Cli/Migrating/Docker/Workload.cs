using System.Globalization;
using System.Text.Json.Nodes;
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

    /// <summary>True for a service of Swarm that has run once, and that Swarm does not start again.</summary>
    public bool IsFinished => Spec["Mode"]["Replicated"].Exists && Containers.Count > 0 && !IsRunning
        && Spec["TaskTemplate"]["RestartPolicy"]["Condition"].Text switch
        {
            "none" => true,
            "on-failure" => Present[0].Json["State"] is var state
                && (state["Status"].Text, state["ExitCode"].Number) == ("exited", 0),
            _ => false,
        };

    /// <summary>True if tasks run with an earlier spec, because Swarm has not finished an update.</summary>
    public bool IsHalfUpdated =>
        IsRunning && Service?["UpdateStatus"]["State"].Text is "updating" or "paused" or "rollback_started";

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
        : string.Join(
            ' ', Service["ID"].Text, Flatten(Spec["TaskTemplate"].Copy("ContainerSpec")),
            Flatten(Spec["TaskTemplate"].Copy("Networks")), Flatten(Spec["EndpointSpec"].Copy("Ports")));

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

    /// <summary>Lists the networks of a service. Old clients name them beside the template of its tasks.</summary>
    public static IEnumerable<RequestJson> AttachmentsOf(RequestJson service) =>
        service["Spec"]["TaskTemplate"]["Networks"].Items.Concat(service["Spec"]["Networks"].Items);

    // `docker service update` sorts lists and adds empty ones, and the way back uses that command.
    private static string Flatten(JsonNode? node) => node switch
    {
        JsonObject fields => string.Concat(
            from field in fields
            let value = field.Key is "Command" or "Args" ? field.Value?.ToJsonString() : Flatten(field.Value)
            where value is { Length: > 0 }
            select $"{field.Key}({value})"),
        JsonArray items => string.Join(',', items.Select(Flatten).Order(StringComparer.Ordinal)),
        _ => node?.ToJsonString() ?? "",
    };

    private static int SlotOf(DockerContainer container)
    {
        var task = container.Label("com.docker.swarm.task.name").Split('.');
        var number = task is [.., var slot, _] ? slot : container.Label("com.docker.compose.container-number");
        return int.TryParse(number, CultureInfo.InvariantCulture, out var found) ? found : 0;
    }
}
