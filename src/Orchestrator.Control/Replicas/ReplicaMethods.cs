using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Nodes;
using Orchestrator.Model;

namespace Orchestrator.Control.Replicas;

/// <summary>The methods for replicas, and the loop that keeps them as their services ask.</summary>
internal static class ReplicaMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var (store, leader) = (parts.Store, parts.Leader);
        var nodes = new NodeCalls(store, parts.Proposals, leader);
        api.Read<ListReplicasRequest, ListReplicasResponse>("Api/ListReplicas", (state, request) =>
            ReplicaCalls.List(state, request, parts.Time.GetUtcNow().ToUnixTimeMilliseconds(), nodes.ReplicaTroubles));
        // The room on a node depends on all stacks.
        api.Read<WhyReplicaRequest, WhyReplicaResponse>(
            "Api/WhyReplica", (seen, request) => ReplicaCalls.Why(store.State, Lookup.Replica(seen, request.Replica)));
        api.Unary<ListEndpointsRequest, ListEndpointsResponse>(
            "Api/ListEndpoints", new Endpoints(store, leader).ListAsync);
        api.Stream<LogsRequest, LogLine>("Api/Logs", new Logs(store, leader).StreamAsync);
        api.Duplex<ExecInput, ExecOutput>("Api/Exec", new Exec(store, leader).RunAsync);
    }

    public static void Lead(LeaderWork work)
    {
        var reconciling = new ReconcilingLoop(work.Store, work.Proposals, work.Clock, work.Settings.Metrics);
        work.AddLoop(async cancellation =>
        {
            await work.Returns.RunAsync(cancellation);
            await reconciling.RunAsync(cancellation);
        });
    }
}
