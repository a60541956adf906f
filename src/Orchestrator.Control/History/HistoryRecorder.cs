using System.Collections.Concurrent;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.History;
using Orchestrator.Model.Images;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Control.History;

/// <summary>Measures all nodes in each step, and notes the events of the state. It runs on the leader.</summary>
internal sealed class HistoryRecorder(
    ReplicatedStore store, NodeRelay relay, HistoryServers servers, UsageMetrics exported, TimeProvider time)
{
    private const int DisksMost = 20;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentQueue<Replica> _failures = [];
    private List<Usage[]> _routeSteps = [];

    public HistoryBatch Newest { get; private set; } = new();

    /// <summary>The newest measurements by node id. Unlike <see cref="Newest"/>, they leave out no replica.</summary>
    public IReadOnlyDictionary<string, NodeCounters> Counters { get; private set; } =
        new Dictionary<string, NodeCounters>();

    public VersionRequests Versions { get; private set; } = VersionRequests.None;

    /// <summary>The problems of routes and of the history itself.</summary>
    public IReadOnlyList<Finding> Findings { get; private set; } = [];

    public IReadOnlyList<Finding> FullDisks { get; private set; } = [];

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task RecordEventsAsync(CancellationToken cancellation)
    {
        for (var before = store.State; ;)
        {
            await store.WaitForRevisionAfterAsync(before.Revision, cancellation);
            // The state keeps few ended replicas, so a long pause misses crashes. A large state takes long to compare.
            await Task.Delay(TimeSpan.FromMilliseconds(200 + before.Replicas.Count / 10), time, cancellation);
            var timeline = new Timeline(before, before = store.State, NowMs);
            foreach (var replica in timeline.Failures)
                _failures.Enqueue(replica);
            if (timeline.Events.ToList() is [_, ..] events)
                await servers.StoreAsync(new() { AtMs = NowMs, Events = { events } });
        }
    }

    /// <param name="propose">Stores what the measurements say about sizes.</param>
    public async Task RecordMetricsAsync(Func<Operation, Task> propose, CancellationToken cancellation)
    {
        try
        {
            var sizes = SizeWatch.None;
            // The middle of each step is chosen, so that a timer that is a little early measures no step twice.
            for (var (counters, stepMs) = (new Dictionary<string, NodeCounters>(), HistoryTier.All[0].StepMs); ;)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(stepMs * 1.5 - NowMs % stepMs), time, cancellation);
                var state = store.State;
                Counters = counters = await MeasureAsync(counters, cancellation);
                (sizes, var note) = sizes.Look(state, counters, NowMs);
                if (note is not null)
                    await propose(note);
            }
        }
        finally
        {
            (Newest, Findings, FullDisks, _routeSteps) = (new(), [], [], []);
            (Versions, Counters) = (VersionRequests.None, new Dictionary<string, NodeCounters>());
            exported.Publish([]);
        }
    }

    private async Task<Dictionary<string, NodeCounters>> MeasureAsync(
        Dictionary<string, NodeCounters> before, CancellationToken cancellation)
    {
        var (state, atMs, now) = (store.State, NowMs, new Dictionary<string, NodeCounters>());
        var nodes = state.Nodes.Values.Where(node => BuildNodes.FindObstacle(node) is null);
        await relay.AskEachAsync<NodeCounters>(
            nodes, ("Measure", new Nothing(), s_patience), (node, counters) => now[node.Id] = counters, cancellation);
        var pairs = now.Where(node => before.ContainsKey(node.Key)).Select(node => (before[node.Key], node.Value));
        Versions = Versions.Next(state.Services, pairs, Newest.AtMs);
        Newest = new() { AtMs = atMs, Usage = { Sum(state, before, now) } };
        exported.Publish(Newest.Usage);
        var stored = await servers.StoreAsync(Newest);
        var telling = Newest.Usage.Where(RouteChecks.IsUsedRoute)
            .Where(usage => !RouteChecks.IsExplainedByLoss(state, usage, atMs));
        _routeSteps = [.. _routeSteps.TakeLast(RouteChecks.Steps), [.. telling]];
        var measured = Newest.Usage.Select(usage => usage.Subject).ToHashSet();
        var routes = _routeSteps.SelectMany(step => step).Where(usage => measured.Contains(usage.Subject));
        Findings = [.. RouteChecks.Of(routes), .. stored.SelectMany(s => FindingsOf(s.Host, s.Answer))];
        FullDisks =
        [
            .. now.SelectMany(node =>
                ClusterChecks.OfDisks(state.Nodes[node.Key].Hostname, node.Value.Disks.Take(DisksMost))),
            .. stored.SelectMany(server => ClusterChecks.OfDisks(server.Host, server.Answer?.Disks ?? [])),
        ];
        return now;
    }

    private IEnumerable<Usage> Sum(
        ClusterState state, Dictionary<string, NodeCounters> before, Dictionary<string, NodeCounters> now)
    {
        var sums = new UsageSums(state);
        foreach (var (id, counters) in now.Where(node => before.ContainsKey(node.Key)))
            sums.Add(state.Nodes[id], before[id], counters);
        while (_failures.TryDequeue(out var replica))
            sums.AddFailure(replica);
        return sums.ToUsage();
    }

    // A full disk has a finding of its own.
    private static IEnumerable<Finding> FindingsOf(string host, StoreHistoryResponse? answer) =>
        answer is not { Problem.Length: > 0 } || ClusterChecks.OfDisks(host, answer.Disks).Any() ? [] :
        [
            new()
            {
                Machine = host, Subject = "history", Problem = $"this server keeps no history: {answer.Problem}",
                Remedy = "check its disk; you may delete server/history.db while the server is stopped",
            },
        ];
}
