using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Control.Stacks;

/// <summary>Computes the messages for one client that watches the whole cluster.</summary>
/// <param name="showsClusterSecrets">True if the client may list the secrets that belong to no stack.</param>
internal sealed class ClusterUpdates(bool showsClusterSecrets)
{
    private ClusterState? _sent;
    private Dictionary<string, ServiceStatus> _statuses = [];
    private Dictionary<string, Secret> _secrets = [];
    private Dictionary<string, ReplicaStatus> _replicas = [];

    /// <summary>True if a service can get another condition by the mere passing of time.</summary>
    public bool AwaitsTime => _statuses.Values.Any(status => status.Condition is ServiceCondition.ConditionFailing
        or ServiceCondition.ConditionStarting or ServiceCondition.ConditionUpdating);

    /// <summary>Returns null if nothing has changed that the client sees.</summary>
    public ClusterUpdate? Next(ClusterState state, long nowMs)
    {
        var before = _sent ?? ClusterState.Empty;
        var statuses = state.Services.ToDictionary(s => s.Key, s => ServiceCounts.StatusOf(state, s.Value));
        foreach (var status in statuses.Values)
            ServiceHealth.Judge(state, status, nowMs);
        var update = new ClusterUpdate
        {
            Services = { Changed(_statuses, statuses).Select(WithoutOldSpecs) },
            Replicas = { Changed(before.Replicas, state.Replicas).Select(r => new Replica(r) { Spec = null }) },
            Nodes = { Changed(before.Nodes, state.Nodes) },
            Networks = { Changed(before.Networks, state.Networks).Select(WithoutShares) },
            RemovedServices = { Removed(_statuses, statuses) },
            RemovedReplicas = { Removed(before.Replicas, state.Replicas) },
            RemovedNodes = { Removed(before.Nodes, state.Nodes) },
            RemovedNetworks = { Removed(before.Networks, state.Networks) },
        };
        AddSecrets(update, state);
        if (_sent?.Revision != state.Revision)
            AddReplicas(update, state);
        var isNew = _sent is null || update.CalculateSize() > 0;
        (_sent, _statuses, update.Revision) = (state, statuses, state.Revision);
        return isNew ? update : null;
    }

    private void AddReplicas(ClusterUpdate update, ClusterState state)
    {
        var replicas = state.Replicas.ToDictionary(entry => entry.Key, entry => ReplicaStatuses.Of(state, entry.Value));
        update.ReplicaStatuses.Add(Changed(_replicas, replicas));
        _replicas = replicas;
    }

    private void AddSecrets(ClusterUpdate update, ClusterState state)
    {
        var secrets = ListSecrets(state).Where(secret => secret.Kind is SecretKind.Secret or SecretKind.Config)
            .ToDictionary(secret => $"{secret.Kind} {secret.Stack}/{secret.Name}");
        update.Secrets.Add(Changed(_secrets, secrets));
        update.RemovedSecrets.Add(Removed(_secrets, secrets).Select(key => _secrets[key]));
        _secrets = secrets;
    }

    // The secrets of stacks come from their specs, because the state also has the contents of earlier versions.
    private IEnumerable<Secret> ListSecrets(ClusterState state) =>
    [
        .. from stack in state.Stacks.Values
           from own in stack.Spec.Secrets
           where own.ExternalName.Length == 0
           select new Secret
           {
               Kind = own.Kind, Stack = stack.Name, Name = own.Name, Version = own.Version, Labels = { own.Labels },
           },
        .. from own in state.Secrets.Values
           where showsClusterSecrets && own is { Stack: "", Newest: true }
           select new Secret { Kind = own.Kind, Name = own.Name, Version = own.Version, Labels = { own.Labels } },
    ];

    private static IEnumerable<T> Changed<T>(IReadOnlyDictionary<string, T> old, IReadOnlyDictionary<string, T> now) =>
        now.Where(entry => !Equals(entry.Value, old.GetValueOrDefault(entry.Key))).Select(entry => entry.Value);

    private static IEnumerable<string> Removed<T>(
        IReadOnlyDictionary<string, T> old, IReadOnlyDictionary<string, T> now) => old.Keys.Except(now.Keys);

    private static Network WithoutShares(Network network)
    {
        var copy = network.Clone();
        copy.Shares.Clear();
        return copy;
    }

    private static ServiceStatus WithoutOldSpecs(ServiceStatus status)
    {
        var copy = status.Clone();
        foreach (var version in copy.Service.History)
            version.Spec = null;
        return copy;
    }
}
