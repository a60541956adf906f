using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;

namespace Orchestrator.Control.Replicas;

/// <summary>The methods for replicas, and the loop that keeps them as their services ask.</summary>
internal static class ReplicaMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var (store, leader) = (parts.Store, parts.Leader);
        var nodes = new NodeCalls(store, parts.Proposals, leader);
        api.Read<ListReplicasRequest, ListReplicasResponse>("Api/ListReplicas", (state, request) =>
        {
            var nowMs = parts.Time.GetUtcNow().ToUnixTimeMilliseconds();
            var answer = ReplicaCalls.List(state, request, nowMs, nodes.ReplicaTroubles);
            if (request.Node.Length > 0)
                leader.Current?.Get<LogHandover>().Describe(Lookup.Node(state, request.Node), answer);
            return answer;
        });
        // The room on a node depends on all stacks.
        api.Read<WhyReplicaRequest, WhyReplicaResponse>(
            "Api/WhyReplica", (seen, request) => Why(parts, Lookup.Replica(seen, request.Replica)));
        api.Unary<ListEndpointsRequest, ListEndpointsResponse>(
            "Api/ListEndpoints", new Endpoints(store, leader).ListAsync);
        api.Stream<LogsRequest, LogLine>("Api/Logs", new Logs(store, leader).StreamAsync);
        api.Duplex<ExecInput, ExecOutput>("Api/Exec", new Exec(store, leader).RunAsync);
    }

    public static void Lead(LeaderWork work)
    {
        var reconciling = new ReconcilingLoop(work.Store, work.Proposals, work.Clock, work.Settings.Metrics);
        var sleep = new SleepLoop(work.Store, work.Proposals, work.Sessions, work.Clock);
        work.AddLoop("reconciler", stop => AfterReturnAsync(work, reconciling.RunAsync, stop));
        work.AddLoop("sleep", stop => AfterReturnAsync(work, sleep.RunAsync, stop));
    }

    private static async Task AfterReturnAsync(
        LeaderWork work, Func<CancellationToken, Task> run, CancellationToken stop)
    {
        await work.Sessions.Returned.WaitAsync(stop);
        await run(stop);
    }

    private static WhyReplicaResponse Why(ServerParts parts, Replica replica)
    {
        var state = parts.Store.State;
        var answer = ReplicaCalls.Why(state, replica);
        if (state.Services.GetValueOrDefault(replica.ServiceId) is not { Sleep: not null } service)
            return answer;
        var facts = parts.Leader.Current?.Sessions.ReadSleepFacts() ?? SleepFacts.None;
        answer.Sleep = new SleepPlan(state, facts, parts.Time.GetUtcNow().ToUnixTimeMilliseconds()).Explain(service);
        return answer;
    }
}
