using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.History;

/// <summary>Writes the history to all servers, and merges their answers. So a server that was away leaves no gap, and
/// needs no catching up.</summary>
internal sealed class HistoryServers(ReplicatedStore store, HistoryStore own, Identity identity) : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, ServerChannel> _channels = [];

    public Task<(string Host, StoreHistoryResponse? Answer)[]> StoreAsync(HistoryBatch batch) =>
        AskAsync(() => own.StoreAsync(batch), (client, options) => client.StoreAsync(batch, options));

    public async Task<MetricSeries> ReadAsync(ReadMetricsRequest request)
    {
        var all = await AskAsync(() => own.ReadAsync(request), (client, options) =>
            client.ReadMetricsAsync(request, options));
        // A server that missed a part of a step has the lower peaks and counts.
        var points = all.SelectMany(server => server.Answer?.Points ?? []).GroupBy(point => point.AtMs)
            .Select(same => same.MaxBy(p => (p.Values[(int)Metric.Restarts], p.Peaks[(int)Metric.Cpu]))!);
        return new()
        {
            StepMs = request.StepMs, Points = { points.OrderBy(point => point.AtMs) },
            Warnings = { all.SelectMany(server => WarningsOf(server.Host, server.Answer?.Warnings)) },
        };
    }

    public async Task<ClusterEvents> ListAsync(ListEventsRequest request)
    {
        var all = await AskAsync(() => own.ListAsync(request), (client, options) =>
            client.ListEventsAsync(request, options));
        var events = all.SelectMany(server => server.Answer?.Events ?? []).Distinct();
        return new()
        {
            Events = { events.OrderByDescending(happened => happened.AtMs).Take(request.Limit) },
            Warnings = { all.SelectMany(server => WarningsOf(server.Host, server.Answer?.Warnings)) },
        };
    }

    public void Dispose()
    {
        foreach (var channel in _channels.Values)
            channel.Dispose();
    }

    private static IEnumerable<string> WarningsOf(string host, IEnumerable<string>? problems) =>
        (problems ?? ["it does not answer"]).Select(problem => $"the history of server {host} is left out: {problem}");

    private Task<(string Host, T? Answer)[]> AskAsync<T>(
        Func<Task<T>> here, Func<ServerHistory.ServerHistoryClient, CallOptions, AsyncUnaryCall<T>> there)
        where T : class => Task.WhenAll(store.State.Cluster!.Servers.Select(async server =>
        {
            var call = server.Id == identity.Current.Id ? here().WaitAsync(s_patience)
                : store.Unreachable.Any(member => member.RaftAddress == server.RaftAddress) ? null
                : there(new(Open(server)), new(deadline: DateTime.UtcNow + s_patience)).ResponseAsync;
            await (call ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return (server.Hostname, call is { IsCompletedSuccessfully: true } ? await call : null);
        }));

    private ServerChannel Open(ServerMember server) =>
        _channels.GetOrAdd(server.ApiAddress, address => new([address], identity) { Patience = TimeSpan.Zero });
}
