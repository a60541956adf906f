using Orchestrator.Model.State;

namespace Orchestrator.Model.Rehearsals;

/// <summary>Finds the troubles of a running rehearsal that say nothing about its programs or its data.</summary>
public static class RehearsalObstacles
{
    /// <summary>Returns the reason why the rehearsal cannot go on now, or null.</summary>
    public static string? Find(ClusterState state, string name)
    {
        if (state.Stacks.GetValueOrDefault(name) is not { PreviewData: { } data })
            return "its copy was removed";
        var services = state.Services.Values.Where(service => service.Stack == name).ToList();
        var replicas = services.SelectMany(service => state.ReplicasOf(service.Id).All).ToList();
        var nodes = data.Volumes.Select(volume => volume.NodeId).Concat(replicas.Select(replica => replica.NodeId));
        if (nodes.Select(state.Nodes.GetValueOrDefault).OfType<Node>().FirstOrDefault(n => !n.Answers()) is { } lost)
            return $"node {lost.Hostname} does not answer";
        if (services.Find(service => service.StopReason.Length > 0) is { } stopped)
            return stopped.StopReason.Split(';')[0];
        if (data is { Rehearsal: RehearsalKind.Release, Problem.Length: > 0 })
            return data.Problem;
        return replicas.Find(replica => replica.IsLive() && replica.HasNoPlace()) is { } unplaced
            ? $"service {unplaced.Service}: {unplaced.Message}" : null;
    }
}
