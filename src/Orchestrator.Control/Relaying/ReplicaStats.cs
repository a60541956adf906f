using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Relaying;

/// <summary>Collects the resource usage of replicas from their nodes, for one call of <c>orc stats</c>.</summary>
internal sealed class ReplicaStats(NodeRelay relay, ServerCallContext context)
{
    private const int NodesAtOnce = 64;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_ofNode = TimeSpan.FromSeconds(15);

    public async Task RunAsync(StatsRequest request, IServerStreamWriter<StatsResponse> responses)
    {
        var cancellation = context.CancellationToken;
        for (var isFirst = true; isFirst || request.Stream; isFirst = false)
        {
            await Task.Delay(isFirst ? TimeSpan.Zero : s_pause, cancellation);
            var state = await relay.ReadStateAsync(context);
            var replicas = request.Names.Count == 0 ? state.Replicas.Values.Where(Lookup.IsRunning)
                : request.Names.SelectMany(name => Find(state, name, isFirst)).DistinctBy(r => r.Id);
            await responses.WriteAsync(await MeasureAsync(state, [.. replicas]), cancellation);
        }
    }

    // A restart of the replica must not end the stream.
    private static IReadOnlyList<Replica> Find(ClusterState state, string name, bool mustRun)
    {
        try
        {
            return RunningReplicas.Find(state, name);
        }
        catch (RpcException) when (!mustRun)
        {
            return [];
        }
    }

    private async Task<StatsResponse> MeasureAsync(ClusterState state, List<Replica> replicas)
    {
        var answers = new ConcurrentBag<StatsResponse>();
        await Parallel.ForEachAsync(
            replicas.Where(r => state.Nodes.ContainsKey(r.NodeId)).GroupBy(r => r.NodeId),
            new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = context.CancellationToken },
            async (onNode, _) => answers.Add(await AskAsync(state.Nodes[onNode.Key], onNode)));
        return new()
        {
            Containers = { answers.SelectMany(a => a.Containers).OrderBy(c => c.Name, StringComparer.Ordinal) },
            Warnings = { answers.SelectMany(a => a.Warnings).Order(StringComparer.Ordinal) },
        };
    }

    private async Task<StatsResponse> AskAsync(Node node, IEnumerable<Replica> replicas)
    {
        using var limit = new TimeLimit(s_ofNode, context.CancellationToken);
        try
        {
            var request = new StatsRequest { Names = { replicas.Select(r => r.Id) } };
            return await relay.AskAsync<StatsResponse>(node, context.Method, NodeRelay.Only(request), limit.Token);
        }
        catch (RpcException e)
        {
            return Missing(node, e.Status.Detail);
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            return Missing(node, $"it does not answer within {limit}");
        }
    }

    private static StatsResponse Missing(Node node, string reason) =>
        new() { Warnings = { $"the replicas of node {node.Hostname} are missing: {reason}" } };
}
