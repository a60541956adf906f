using System.Text.Json.Nodes;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.DockerSpecs;

/// <summary>Writes the `deploy` section for a service of Swarm.</summary>
public static class DeploySection
{
    public static JsonObject? Write(RequestJson body, Dictionary<string, string> labels)
    {
        var (task, mode) = (body["TaskTemplate"], body["Mode"]);
        var replicas = mode["ReplicatedJob"].Exists ? mode["ReplicatedJob"]["TotalCompletions"]
            : mode["Replicated"]["Replicas"];
        return Section(
            ("mode", ModeOf(mode)), ("replicas", replicas.Exists ? replicas.Number : null), ("labels", Pairs(labels)),
            ("endpoint_mode", Word(body["EndpointSpec"]["Mode"])), ("placement", WritePlacement(task["Placement"])),
            ("update_config", WriteRollout(body["UpdateConfig"])),
            ("rollback_config", WriteRollout(body["RollbackConfig"])),
            ("restart_policy", WriteRestart(task["RestartPolicy"])),
            ("resources", Section(
                ("limits", WriteResources(task["Resources"]["Limits"])),
                ("reservations", WriteResources(task["Resources"]["Reservations"])))));
    }

    private static string? ModeOf(RequestJson mode) => mode["Global"].Exists ? "global"
        : mode["GlobalJob"].Exists ? "global-job" : mode["ReplicatedJob"].Exists ? "replicated-job" : null;

    private static JsonObject? WritePlacement(RequestJson placement) => Section(
        ("constraints", Words(placement["Constraints"])), ("max_replicas_per_node", Count(placement["MaxReplicas"])),
        ("preferences",
            Each(placement["Preferences"], p => Section(("spread", Word(p["Spread"]["SpreadDescriptor"]))))));

    private static JsonObject? WriteRollout(RequestJson config) => !config.Exists ? null : Section(
        ("parallelism", config["Parallelism"].Number), ("delay", Period(config["Delay"])),
        ("failure_action", Word(config["FailureAction"])), ("monitor", Period(config["Monitor"])),
        ("max_failure_ratio", config["MaxFailureRatio"].Fraction), ("order", Word(config["Order"])));

    private static JsonObject? WriteRestart(RequestJson policy) => Section(
        ("condition", Word(policy["Condition"])), ("delay", Period(policy["Delay"])),
        ("max_attempts", Count(policy["MaxAttempts"])), ("window", Period(policy["Window"])));

    private static JsonObject? WriteResources(RequestJson resources) => Section(
        ("cpus", resources["NanoCPUs"].Number is not 0 and var cpus ? cpus / 1e9m : null),
        ("memory", Count(resources["MemoryBytes"])), ("pids", Count(resources["Pids"])));
}
