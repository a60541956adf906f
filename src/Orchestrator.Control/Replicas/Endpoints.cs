using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Control.Replicas;

/// <summary>Lists the backends of services, with the number of connections to each, which the nodes report.</summary>
internal sealed class Endpoints(ReplicatedStore store, Leader leader)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    public async Task<ListEndpointsResponse> ListAsync(
        ListEndpointsRequest request, Caller caller, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(caller, cancellation);
        var services = request.Service.Length > 0 ? [Lookup.Service(state, request.Service, request.Stack)]
            : state.Services.Values.Where(s => request.Stack.Length == 0 || s.Stack == request.Stack);
        var response = new ListEndpointsResponse { Endpoints = { services.Select(s => EndpointReport.Of(state, s)).OfType<EndpointStatus>() } };
        if (request.Connections)
            await CountAsync([.. response.Endpoints.SelectMany(e => e.Backends)], cancellation);
        return response;
    }

    private async Task CountAsync(IReadOnlyList<BackendStatus> backends, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var limit = new TimeLimit(s_patience, cancellation, work.Lost);
        await Task.WhenAll(backends.Where(b => b.Replica.NodeId.Length > 0).GroupBy(b => b.Replica.NodeId, StringComparer.Ordinal)
            .Select(node => CountAsync(work.Streams, node.Key, [.. node], limit.Token)));
        cancellation.ThrowIfCancellationRequested();
    }

    private static async Task CountAsync(AgentStreams streams, string node, IReadOnlyList<BackendStatus> backends, CancellationToken cancellation)
    {
        try
        {
            var question = new OpenStream { Connections = new CountConnections { ReplicaIds = { backends.Select(b => b.Replica.Id) } } };
            using var stream = await streams.OpenAsync(node, question, cancellation);
            await foreach (var answer in stream.ReadAsync(cancellation))
                if (answer.Connections is { } counts)
                    foreach (var backend in backends)
                        (backend.Counted, backend.Connections) = (true, Math.Max(0, counts.Open.GetValueOrDefault(backend.Replica.Id)));
        }
        catch (Exception e) when (e is AgentUnreachableException or RpcException or IOException or InvalidOperationException or OperationCanceledException)
        {
            // If a node does not answer, its replicas are shown without a number of connections.
        }
    }
}
