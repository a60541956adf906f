using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Alerts;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Doctor;
using Orchestrator.Control.History;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Control.Hosting;

/// <summary>Connects the history and the alerts of a server, and runs them while it leads.</summary>
internal sealed class Monitoring : IAsyncDisposable
{
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(10);

    private readonly ServerParts _parts;
    private readonly HistoryStore _history;
    private readonly HistoryServers _servers;
    private readonly HistoryRecorder _recorder;
    private readonly HistoryQueries _queries;
    private readonly AlertLoop _alerts;
    private readonly ILogger _logger;

    public Monitoring(ServerParts parts, string directory, ControlMetrics metrics, ILogger logger)
    {
        var relay = new NodeRelay(parts.Store, parts.Leader);
        (_parts, _logger, _history) = (parts, logger, new(directory, logger));
        _servers = new(parts.Store, _history, parts.Identity);
        _recorder = new(parts.Store, relay, _servers, new(metrics), parts.Time);
        _queries = new(parts.Store, _servers, _recorder, relay, parts.Time);
        _alerts = new(parts.Store, parts.Proposals, parts.Key, logger);
    }

    /// <summary>Returns the findings that <c>orc doctor</c> gets from here.</summary>
    public IEnumerable<Finding> Find() => _recorder.Findings.Concat(_alerts.Findings);

    public void Bind(MethodBinder api)
    {
        api.Unary<ReadMetricsRequest, MetricSeries>("Histories/ReadMetrics", _queries.ReadMetricsAsync);
        api.Unary<Nothing, HistoryBatch>("Histories/ListUsage", _queries.ListUsageAsync);
        api.Unary<ListEventsRequest, ClusterEvents>("Histories/ListEvents", _queries.ListEventsAsync);
        api.Unary<ReadRolloutRequest, RolloutReport>("Histories/ReadRollout", _queries.ReadRolloutAsync);
        api.Unary<SearchLogsRequest, FoundLines>("Histories/SearchLogs", _queries.SearchLogsAsync);
        api.Unary<HistoryBatch, StoreHistoryResponse>("ServerHistory/Store", (r, _, _) => _history.StoreAsync(r));
        api.Unary<ReadMetricsRequest, MetricSeries>("ServerHistory/ReadMetrics", (r, _, _) => _history.ReadAsync(r));
        api.Unary<ListEventsRequest, ClusterEvents>("ServerHistory/ListEvents", (r, _, _) => _history.ListAsync(r));
        Bind(api, new(_parts.Store, _parts.Proposals, _alerts, _parts.Key));
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
            try
            {
                await _parts.Store.WaitForLeadershipAsync(cancellation);
                await LeadAsync(await _parts.Leader.CurrentAsync(cancellation), cancellation);
            }
            catch (Exception e) when (!cancellation.IsCancellationRequested)
            {
                // No fault of the history may stop the server.
                if (e is OperationCanceledException or NotLeaderException or RpcException)
                    continue;
                _logger.LogError(e, "the history and the alerts have failed, and start again");
                await Task.Delay(s_retry, cancellation);
            }
    }

    public ValueTask DisposeAsync()
    {
        _servers.Dispose();
        return _history.DisposeAsync();
    }

    private Task LeadAsync(LeaderWork work, CancellationToken cancellation) => Together.RunAsync(
        cancellation, _recorder.RecordEventsAsync, _recorder.RecordMetricsAsync,
        stop => _alerts.RunAsync(work, () => FindForAlerts(work), stop),
        stop => Task.Delay(Timeout.Infinite, work.Lost).WaitAsync(stop));

    // Alerts use the checks of `orc doctor` that need no test packets between all machines.
    private IEnumerable<Finding> FindForAlerts(LeaderWork work)
    {
        var (state, disks) = (_parts.Store.State, _recorder.FullDisks);
        var unreachable = _parts.Store.Unreachable.Select(member => member.RaftAddress);
        return state.Cluster is null ? [] :
        [
            .. ClusterChecks.OfLost(
                state, state.Cluster.Servers.IntersectBy(unreachable, server => server.RaftAddress)),
            .. disks, .. Find(), .. ClusterChecks.OfMembers(state.Cluster),
            .. Examination.FindKnown(state, work)
            .Where(f => f.Subject != "node" || disks.All(d => d.Machine != f.Machine)),
        ];
    }

    private static void Bind(MethodBinder api, AlertSettings settings)
    {
        api.Unary<Nothing, AlertBook>("Alerting/ListAlerts", settings.ListAsync);
        api.Unary<SetChannelRequest, Nothing>("Alerting/SetChannel", settings.SetChannelAsync);
        api.Unary<ChannelName, Nothing>("Alerting/RemoveChannel", settings.RemoveChannelAsync);
        api.Unary<ChannelName, Nothing>("Alerting/TestChannel", settings.TestChannelAsync);
        api.Unary<SetSilenceRequest, AlertSilence>("Alerting/SetSilence", settings.SilenceAsync);
    }
}
