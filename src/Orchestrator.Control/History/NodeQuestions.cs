using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.History;

/// <summary>Asks many nodes the same question.</summary>
internal static class NodeQuestions
{
    private const int NodesAtOnce = 64;

    /// <param name="take">Gets each answer, one at a time.</param>
    /// <returns>The reasons why some nodes gave no answer.</returns>
    public static async Task<List<string>> AskEachAsync<T>(
        this NodeRelay relay, IEnumerable<Node> nodes, (string Method, IMessage Request, TimeSpan Patience) question,
        Action<Node, T> take, CancellationToken cancellation)
        where T : class, IMessage<T>, new()
    {
        var (missed, method) = (new ConcurrentBag<string>(), $"/{MethodBinder.Package}.NodeHistory/{question.Method}");
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(nodes, options, async (node, stop) =>
        {
            using var limit = new TimeLimit(question.Patience, stop);
            try
            {
                var answer = await relay.AskAsync<T>(node, method, NodeRelay.Only(question.Request), limit.Token);
                lock (missed)
                    take(node, answer);
            }
            catch (Exception e) when (e is RpcException or OperationCanceledException or IOException)
            {
                missed.Add($"{node.Hostname} did not answer{Explain(node, e)}");
            }
        });
        return [.. missed.Order(StringComparer.Ordinal)];
    }

    private static string Explain(Node node, Exception failure) => failure switch
    {
        _ when node.Status == NodeStatus.NodeDown => ", because it is down",
        RpcException refusal => $" ({refusal.Status.Detail})",
        IOException => ", because the connection has ended",
        _ => " in time",
    };
}
