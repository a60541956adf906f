using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Specs;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Each outage that lasts for more than two minutes under one leader is named in a sent message. No message
/// calls it resolved while it lasts. Each page has a real outage, and each outage only one page. The containers decide
/// what an outage is, and not the cluster's state.</summary>
internal sealed class Outages(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long UntoldMsMax = 120_000, UnnoticedMsMax = 45_000;

    private readonly SimulatedAlertLoop _loop = new SimulatedAlertLoop(cluster);
    private readonly HashSet<string> _named = [], _paged = [];
    private readonly Dictionary<string, long> _unreachedAtMs = [];
    private Dictionary<string, long> _since = [];

    public override void Check()
    {
        if (!OutageStory.IsPlayedIn(Cluster))
            return;
        var nowMs = Cluster.Time.NowMs;
        _since = Cluster.Log.Newest.Services.Values.Where(IsDown).ToDictionary(service => service.Id, service =>
            Math.Max(_since.GetValueOrDefault(service.Id, nowMs), Cluster.Log.SteadySinceMs ?? nowMs));
        foreach (var service in Cluster.Log.Newest.Services.Values)
            if (IsReached(service))
                _paged.Remove(service.Id);
            else
                _unreachedAtMs[service.Id] = nowMs;
        // An outage ends with its service, or with a scale to 0. A later start may have one of its own.
        _paged.RemoveWhere(id => Cluster.Log.Newest.Services.GetValueOrDefault(id)
            is null or { Spec: { Mode: ServiceMode.Replicated, Job: null, Replicas: 0 } });
        if (_loop.Next() is { } message)
            Read(message);
        foreach (var (id, sinceMs) in _since)
            if (nowMs - sinceMs > UntoldMsMax && !_named.Contains(id))
                throw Violation($"{id} has served nobody since {sinceMs} ms, and no message has said so");
    }

    private static bool Serves(SimulatedContainer container) => container.State == ContainerState.Running
        && SimulatedProgram.KindOf(container.Image) != SimulatedProgram.Crashing
        && !(container.IsBusy && container.Assignment.Spec.Container.Probes?.Readiness is not null)
        && (SimulatedProgram.IsHealthy(container.Image) || container.Assignment.Spec.Container.Healthcheck is null);

    // A first start is only a warning.
    private static bool IsAboutOutage(AlertItem item) =>
        item.IsOutage || (
            item.Alert.EndedMs == 0 && item.Summary.Contains(" is still starting", StringComparison.Ordinal));

    private void Read(AlertMessage message)
    {
        Cluster.Trace.Write("alerts", $"{message.Text}");
        foreach (var page in message.Items.Where(item => item is { IsOutage: true, Alert.Finding.Subject: "service" }))
            CheckPage(page);
        foreach (var (item, id) in message.Items.Select(item => (item, item.Alert.Finding.About)))
            if (IsAboutOutage(item) && message.Text.Contains(id, StringComparison.Ordinal))
                _named.Add(id);
            else if (item.Alert is { EndedMs: > 0, Finding: { Subject: "service", Part: "" } } && _named.Remove(id)
                && Cluster.Time.NowMs - _since.GetValueOrDefault(id, Cluster.Time.NowMs) > UnnoticedMsMax)
                throw Violation($"a message says '{item.Summary}', but it serves nobody");
    }

    private void CheckPage(AlertItem page)
    {
        var id = page.Alert.Finding.About;
        if (!_unreachedAtMs.TryGetValue(id, out var atMs) || Cluster.Time.NowMs - atMs > UntoldMsMax)
            throw Violation($"a page says '{page.Summary}', but the service has served all the time");
        if (!_paged.Add(id))
            throw Violation($"a second page says '{page.Summary}', but it is still the same outage");
    }

    // A running container counts only while its node is ready, because traffic avoids the other nodes.
    private bool IsReached(Service service) => Cluster.Machines.Where(machine => machine.IsOn)
        .SelectMany(machine => machine.Containers.Values)
        .Any(container => container.Assignment.ServiceId == service.Id && Serves(container)
            && Cluster.Log.Newest.Replicas.GetValueOrDefault(container.Assignment.ReplicaId) is { } replica
            && Cluster.Log.Newest.Nodes.GetValueOrDefault(replica.NodeId) is { Status: NodeStatus.NodeReady });

    // A program that ends successfully may be meant to rest. SleepingServices checks that a wanted service wakes.
    private bool IsDown(Service service) => !service.IsAsleep() && !service.Stopped
        && service is { Removing: false, Run: null, Spec: { Mode: ServiceMode.Replicated, Replicas: > 0, Job: null } }
        && Cluster.Log.Newest.ReplicasOf(service.Id).All.All(replica => replica.State() != ReplicaState.Complete)
        && !Cluster.Machines.Where(machine => machine.IsOn).SelectMany(machine => machine.Containers.Values)
            .Any(container => container.Assignment.ServiceId == service.Id && Serves(container));
}
