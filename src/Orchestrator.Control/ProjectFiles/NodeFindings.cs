using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Relaying;
using Orchestrator.Model;
using Orchestrator.Model.Building;

namespace Orchestrator.Control.ProjectFiles;

/// <summary>The answers of the nodes to the question which paths of a project they have.</summary>
internal sealed class NodeFindings
{
    private const string Method = "/orchestrator.v1.NodeFiles/Examine";
    private const int NodesAtOnce = 64;

    // A node that hangs must not hold up an apply. Each agent examines the paths again when it starts a replica.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, ExaminePathsResponse> _answers = new(StringComparer.Ordinal);

    public static async Task<NodeFindings> AskAsync(
        NodeRelay relay, ClusterState state, ProjectOffer offer, CancellationToken cancellation)
    {
        var (findings, request) = (new NodeFindings(), new ExaminePathsRequest());
        foreach (var path in offer.Paths)
            request.Paths[path.Path] = path.Delivery;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_patience);
        await Parallel.ForEachAsync(
            state.Nodes.Values.Where(node => BuildNodes.FindObstacle(node) is null),
            new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancellation },
            (node, _) => findings.AddAsync(relay, node, request, limit.Token));
        return findings;
    }

    /// <summary>Returns the findings for a path by the hostnames of the nodes.</summary>
    public Dictionary<string, NodePath> Of(string path) =>
        _answers.ToDictionary(answer => answer.Key, answer => answer.Value.Paths.GetValueOrDefault(path));

    private async ValueTask AddAsync(NodeRelay relay, Node node, ExaminePathsRequest request, CancellationToken limit)
    {
        try
        {
            _answers[node.Hostname] =
                await relay.AskAsync<ExaminePathsResponse>(node, Method, NodeRelay.Only(request), limit);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            // The decision rests on the other nodes.
        }
    }
}
