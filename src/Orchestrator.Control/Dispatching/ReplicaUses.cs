using System.Collections.Concurrent;
using Orchestrator.Model;
using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Keeps the last resource use of each replica in the leader's memory. Agents report it only while a service uses
/// autoscaling.
/// </summary>
internal sealed class ReplicaUses(TimeProvider time)
{
    private const long KeptMs = 60_000;

    private readonly ConcurrentDictionary<string, ReplicaUse> _last = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (IReadOnlyDictionary<string, double> Requests, long AtMs)> _routes = new(StringComparer.Ordinal);
    private volatile bool _isWanted;

    /// <summary>True if a service uses autoscaling, so that agents must report the resource use of replicas.</summary>
    public bool IsWanted { get => _isWanted; set => _isWanted = value; }

    public void Note(string nodeId, UsageReport report)
    {
        var nowMs = NowMs;
        _routes[nodeId] = (report.Routes.ToDictionary(r => r.ServiceId, r => r.RequestsPerSecond, StringComparer.Ordinal), nowMs);
        foreach (var use in report.Replicas)
            _last[use.ReplicaId] = new(use.NanoCpus, use.MemoryBytes, nowMs);
    }

    public ServiceLoad LoadOf(ClusterState state, Service service)
    {
        var load = ServiceLoad.Of(state, service, Find, NowMs);
        return load.Measured == 0 ? load : load with { Requests = RequestsTo(service.Id) / load.Measured };
    }

    public void ForgetOld()
    {
        foreach (var (id, use) in _last)
            if (NowMs - use.AtMs > KeptMs)
                _last.TryRemove(id, out _);
        foreach (var (id, routes) in _routes)
            if (NowMs - routes.AtMs > KeptMs)
                _routes.TryRemove(id, out _);
    }

    private double RequestsTo(string serviceId) =>
        _routes.Values.Where(r => NowMs - r.AtMs <= ServiceLoad.AgeMsMax).Sum(r => r.Requests.GetValueOrDefault(serviceId));

    private ReplicaUse? Find(string replicaId) => _last.TryGetValue(replicaId, out var use) ? use : null;

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();
}
