using System.Threading.Channels;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Turns the reports about replicas into container events, so that proxies and monitors follow them.</summary>
internal sealed class ReplicaEvents
{
    // A queue is needed because reporters hold the lock of their replica.
    private readonly Channel<(string Id, Observed? Observed)> _reports = Channel.CreateUnbounded<(string, Observed?)>();
    private readonly Dictionary<string, NodeReplica> _started = [];

    /// <summary>Null means that the replica was removed.</summary>
    public void Note(string id, Observed? observed) => _reports.Writer.TryWrite((id, observed));

    public async Task RunAsync(LocalEvents events, Func<IEnumerable<NodeReplica>> replicas, CancellationToken stop)
    {
        foreach (var replica in replicas().Where(replica => replica.Observed.State >= ReplicaState.Running))
            _started[replica.Id] = replica;
        await foreach (var (id, observed) in _reports.Reader.ReadAllAsync(stop))
            if (observed is null && _started.Remove(id, out var removed))
                Tell(events, removed, "destroy");
            else if (observed is { State: >= ReplicaState.Running, StartedMs: > 0 })
                Compare(events, _started.GetValueOrDefault(id) ?? replicas().FirstOrDefault(r => r.Id == id), observed);
    }

    private void Compare(LocalEvents events, NodeReplica? replica, Observed now)
    {
        if (replica is null)
            return;
        var before = _started.GetValueOrDefault(replica.Id)?.Observed;
        _started[replica.Id] = replica with { Observed = now };
        if (before is null)
            Tell(events, replica, "start");
        if (now.Health != before?.Health && now.Health is Model.Health.Healthy or Model.Health.Unhealthy)
            Tell(events, replica, $"health_status: {now.Health.ToString().ToLowerInvariant()}");
        if (now.State > ReplicaState.Running && before is not { State: > ReplicaState.Running })
            Tell(events, replica, "die", ("exitCode", $"{now.ExitCode}"));
    }

    private static void Tell(LocalEvents events, NodeReplica replica, string action, params (string, string)[] more) =>
        events.Tell("container", action, replica.Id,
        [
            .. replica.Labels.Select(label => (label.Key, label.Value)), ("name", replica.Name),
            ("image", replica.Assignment.Spec.Container.Image), .. more,
        ]);
}
