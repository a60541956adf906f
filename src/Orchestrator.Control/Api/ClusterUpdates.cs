using Orchestrator.Model;

namespace Orchestrator.Control.Api;

/// <summary>Computes the messages for one client that watches the whole cluster.</summary>
internal sealed class ClusterUpdates
{
    private ClusterState? _sent;
    private Dictionary<string, ServiceStatus> _statuses = [];

    /// <summary>Returns null if nothing has changed that the client sees.</summary>
    public ClusterUpdate? Next(ClusterState state)
    {
        var before = _sent ?? ClusterState.Empty;
        var statuses = state.Services.ToDictionary(s => s.Key, s => Services.StatusOf(state, s.Value));
        var update = new ClusterUpdate
        {
            Services = { Changed(_statuses, statuses).Select(WithoutOldSpecs) },
            Replicas = { Changed(before.Replicas, state.Replicas).Select(r => new Replica(r) { Spec = null }) },
            Nodes = { Changed(before.Nodes, state.Nodes) },
            RemovedServices = { Removed(_statuses, statuses) },
            RemovedReplicas = { Removed(before.Replicas, state.Replicas) },
            RemovedNodes = { Removed(before.Nodes, state.Nodes) },
        };
        var isNew = _sent is null || update.CalculateSize() > 0;
        (_sent, _statuses, update.Revision) = (state, statuses, state.Revision);
        return isNew ? update : null;
    }

    private static IEnumerable<T> Changed<T>(IReadOnlyDictionary<string, T> old, IReadOnlyDictionary<string, T> now) =>
        now.Where(entry => !Equals(entry.Value, old.GetValueOrDefault(entry.Key))).Select(entry => entry.Value);

    private static IEnumerable<string> Removed<T>(
        IReadOnlyDictionary<string, T> old, IReadOnlyDictionary<string, T> now) => old.Keys.Except(now.Keys);

    private static ServiceStatus WithoutOldSpecs(ServiceStatus status)
    {
        var copy = status.Clone();
        foreach (var version in copy.Service.History)
            version.Spec = null;
        return copy;
    }
}
