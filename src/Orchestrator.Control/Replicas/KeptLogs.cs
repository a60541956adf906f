using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>Reads the logs that the nodes keep of a service's removed replicas. The state does not tell where those
/// ran, so each node is asked.</summary>
internal sealed class KeptLogs(NodeRelay relay, ClusterState state, Service service, LogsRequest asked)
{
    private const string Method = $"/{MethodBinder.Package}.NodeHistory/ReadKeptLogs";

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    // A drain copies logs to a second node, so the first node that sends a replica's log is the only one that counts.
    private readonly ConcurrentDictionary<string, string> _senders = [];

    public IEnumerable<Node> Nodes => state.Nodes.Values.Where(node => node.Answers());

    // A removed service of the same name may have belonged to somebody else.
    private KeptLogsRequest Request => field ??= new KeptLogsRequest
    {
        Stack = service.Stack, Service = service.Name, Tail = asked.Tail, UntilMs = asked.UntilMs, Batches = true,
        SinceMs = Math.Max(asked.SinceMs, service.CreatedMs),
        KnownReplicas =
        {
            state.ReplicasOf(service.Id).All
                .Where(replica => state.Nodes.GetValueOrDefault(replica.NodeId)?.Answers() == true)
                .Select(replica => replica.Id),
        },
    };

    /// <summary>A node that does not answer is left out, because it most likely has nothing of this service.</summary>
    public async Task ReadAsync(Node node, LinesWriter write, CancellationToken stop)
    {
        using var limit = new TimeLimit(AnswerTimeout, stop);
        var hasAnswered = false;
        async Task TakeAsync(LogLine message, CancellationToken ended)
        {
            if (!hasAnswered)
                limit.Restart(Timeout.InfiniteTimeSpan);
            else
                await write(LogBatch.Split(message).FindAll(line => IsSender(node, line)), ended);
            hasAnswered = true;
        }
        try
        {
            await relay.CallAsync<LogLine>(node, Method, NodeRelay.Only(Request), TakeAsync, limit.Token);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or IOException
            && !stop.IsCancellationRequested)
        {
            var error = $"node {node.Hostname} has not sent all logs of earlier replicas";
            if (hasAnswered && !limit.IsExpired)
                await write([new LogLine { ReplicaName = service.Name, Error = error }], stop);
        }
    }

    private bool IsSender(Node node, LogLine line) => _senders.GetOrAdd(line.ReplicaId, node.Id) == node.Id;
}
