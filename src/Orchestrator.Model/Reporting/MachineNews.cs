using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reporting;

/// <summary>Finds the parts of a machine's report that belong into the state and are not there yet.</summary>
public static class MachineNews
{
    public static IEnumerable<Operation> Of(ClusterState state, string nodeId, MachineReport report)
    {
        if (!state.Nodes.TryGetValue(nodeId, out var node))
            yield break;
        if (report.Surroundings is { } around && !around.Equals(node.Surroundings))
            yield return new() { SetSurroundings = new() { NodeId = nodeId, Surroundings = around } };
        foreach (var inherit in InheritedVolumes.Find(state, node, report))
            yield return new() { InheritVolume = inherit };
        foreach (var (path, kind) in report.Paths)
            if (DataPaths.IsPath(path) ? IsNews(state, nodeId, path, kind) : IsNewsOfUnnamed(state, nodeId, path, kind))
                yield return new() { SetPathKind = new() { Name = path, NodeId = nodeId, Kind = kind } };
    }

    // A report comes a moment after the first write, and a database must not depend on that.
    private static bool IsNewsOfUnnamed(ClusterState state, string nodeId, string name, PathKind kind) =>
        state.FormatLevel >= FormatLevel.Eighth && state.Volumes.GetValueOrDefault(name) is { } volume
        && volume.IsUnnamed() && volume.On(nodeId) is { } copy && copy.WouldChange(kind)
        && (kind == PathKind.PathChangedFile || (kind == PathKind.PathUnchangedFile && copy.Arrival.Length == 0
            && !copy.Users.SelectMany(user => user.Targets).Any(DatabasePaths.Contains)));

    private static bool IsNews(ClusterState state, string nodeId, string path, PathKind kind) =>
        state.Volumes.GetValueOrDefault(path)?.On(nodeId)?.WouldChange(kind)
        ?? PathChanges.FindWriters(state.ReplicasOn(nodeId), path).Any();
}
