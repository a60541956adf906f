using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Shows the state of a replica in Swarm's words, because scripts wait for them.</summary>
internal static class TaskJson
{
    public static string DesiredOf(Replica replica) => replica switch
    {
        { Spec.Job: not null, Observed.State: ReplicaState.Complete } => "complete",
        _ when replica.Desired != DesiredState.DesiredRunning || !replica.IsLive() => "shutdown",
        _ when AwaitsItsTurn(replica) => "ready",
        _ => replica.Spec.Job is null ? "running" : "complete",
    };

    public static JsonObject ShowStatus(Replica replica)
    {
        var (observed, state) = (replica.Observed ?? new(), StateOf(replica));
        var ports = replica.Spec.Ports
            .Where(port => state == ReplicaState.Running && port is { Mode: PortMode.Host, Published: > 0 }).ToList();
        return new()
        {
            ["State"] = $"{state}".ToLowerInvariant(), ["Err"] = ErrorOf(replica, state),
            ["Message"] = Join(StepOf(state), Text.Reason(replica)),
            ["Timestamp"] =
                DockerJson.Time(Math.Max(replica.CreatedMs, Math.Max(observed.StartedMs, observed.FinishedMs))),
            ["PortStatus"] = ports is [] ? new JsonObject() : Json.One("Ports", Json.List(ports, ServiceJson.Show)),
            ["ContainerStatus"] = new JsonObject
            {
                ["ContainerID"] = replica.Id, ["PID"] = observed.Pid, ["ExitCode"] = observed.ExitCode,
            },
        };
    }

    /// <summary>Proxies and monitoring tools find the address of a task here.</summary>
    public static JsonArray ShowAttachments(Replica replica, IEnumerable<Network> networks) => Json.List(
        networks.Where(network => replica.Observed?.Addresses.ContainsKey(network.Id) == true), network => new()
        {
            ["Network"] = new JsonObject
            {
                ["ID"] = SwarmNames.IdOf("network", network.Id), ["Spec"] = Json.One("Name", network.Id),
            },
            ["Addresses"] = Json.List($"{replica.Observed.Addresses[network.Id]}/{network.Subnet.Split('/')[^1]}"),
        });

    private static bool AwaitsItsTurn(Replica replica) =>
        replica.State() <= ReplicaState.Pending && replica.Reason is ReplicaReason.BackOff or ReplicaReason.OldReplica;

    // Swarm calls a task running only when it is healthy, and clients wait for that.
    private static ReplicaState StateOf(Replica replica) => replica switch
    {
        { Observed: { State: ReplicaState.Running, Health: Health.Starting or Health.Unhealthy } } =>
            ReplicaState.Starting,
        _ => AwaitsItsTurn(replica) ? ReplicaState.Ready : replica.State(),
    };

    private static string StepOf(ReplicaState state) => state switch
    {
        ReplicaState.New => "created",
        ReplicaState.Pending => "pending task scheduling",
        ReplicaState.Assigned => "scheduler assigned task to node",
        ReplicaState.Rejected => "preparing",
        ReplicaState.Ready => "prepared",
        ReplicaState.Running or ReplicaState.Failed => "started",
        ReplicaState.Complete => "finished",
        _ => $"{state}".ToLowerInvariant(),
    };

    private static string ErrorOf(Replica replica, ReplicaState state) => state switch
    {
        ReplicaState.Failed => FailureOf(replica.Observed),
        ReplicaState.Pending when replica.Reason is ReplicaReason.NoNode or ReplicaReason.NoPlatform =>
            $"no suitable node ({Text.Reason(replica)})",
        ReplicaState.Pending or ReplicaState.Rejected => Text.Reason(replica),
        _ => "",
    };

    private static string FailureOf(Observed observed) => Join(
        observed.StartedMs == 0 ? "starting container failed" : $"task: non-zero exit ({observed.ExitCode})",
        observed.Health == Health.Unhealthy ? "dockerexec: unhealthy container" : "",
        observed.OomKilled ? "out of memory" : "", observed.Message);

    private static string Join(params string[] parts) => string.Join(": ", parts.Where(part => part.Length > 0));
}
