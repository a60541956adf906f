using Microsoft.Extensions.Logging;
using Orchestrator.Control.Alerts;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Doctor;
using Orchestrator.Control.History;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Metrics;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Replicas;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Control.Hosting;

/// <summary>Connects the history and the alerts of a server, and runs them while it leads.</summary>
internal sealed class Monitoring : IAsyncDisposable
{
    private readonly ServerParts _parts;
    private readonly HistoryStore _history;
    private readonly HistoryServers _servers;
    private readonly HistoryRecorder _recorder;
    private readonly HistoryQueries _queries;
    private readonly AlertLoop _alerts;

    public Monitoring(ServerParts parts, string directory, ControlMetrics metrics, ILogger logger)
    {
        var relay = new NodeRelay(parts.Store, parts.Leader);
        (_parts, _history) = (parts, new HistoryStore(directory, logger));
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

    public void Lead(LeaderWork work)
    {
        work.AddLoop("history of events", _recorder.RecordEventsAsync);
        work.AddLoop(
            "history of metrics",
            stop => _recorder.RecordMetricsAsync(note => work.Proposals.ProposeAsync([note], stop), stop));
        var relay = new NodeRelay(_parts.Store, _parts.Leader);
        var handover = work.Keep(new LogHandover(_parts.Store, relay, _parts.Time, () => _recorder.Counters));
        work.AddLoop("handover of logs", handover.RunAsync);
        work.AddLoop("alerts", stop => _alerts.RunAsync(work, () => FindForAlerts(work), stop));
        work.AddLoop("forecasts", work.Keep(new ForecastLoop(work, () => _recorder.Counters)).RunAsync);
    }

    public ValueTask DisposeAsync()
    {
        _servers.Dispose();
        return _history.DisposeAsync();
    }

    /// <summary>Runs the checks of <c>orc doctor</c> that need no test packets between all machines.</summary>
    public IEnumerable<Finding> FindForAlerts(LeaderWork work)
    {
        var (state, disks) = (_parts.Store.State, _recorder.FullDisks);
        var unreachable = _parts.Store.Unreachable.Select(member => member.RaftAddress);
        return state.Cluster is null ? [] :
        [
            .. ClusterChecks.OfLost(
                state, state.Cluster.Servers.IntersectBy(unreachable, server => server.RaftAddress)),
            .. LoopFindings.Of(OwnHostname(state.Cluster), work.Supervisor.Troubles), .. disks, .. Find(),
            .. ClusterChecks.OfMembers(state.Cluster),
            .. ConditionFindings.WithoutEffects([.. Examination.FindKnown(state, work)])
            .Where(f => f.Subject != "node" || disks.All(d => d.Machine != f.Machine)),
        ];
    }

    private string OwnHostname(Cluster cluster) =>
        cluster.Servers.FirstOrDefault(server => server.Id == _parts.Identity.Current.Id)?.Hostname ?? "";

    private static void Bind(MethodBinder api, AlertSettings settings)
    {
        api.Unary<Nothing, AlertBook>("Alerting/ListAlerts", settings.ListAsync);
        api.Unary<SetChannelRequest, Nothing>("Alerting/SetChannel", settings.SetChannelAsync);
        api.Unary<ChannelName, Nothing>("Alerting/RemoveChannel", settings.RemoveChannelAsync);
        api.Unary<ChannelName, Nothing>("Alerting/TestChannel", settings.TestChannelAsync);
        api.Unary<SetSilenceRequest, AlertSilence>("Alerting/SetSilence", settings.SilenceAsync);
    }
}
