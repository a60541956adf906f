using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Control.Users;

/// <summary>A node that gives the same answer about each path.</summary>
internal sealed class PathNode(FakeAgent agent) : IAsyncDisposable
{
    private Task _serving = Task.CompletedTask;

    public NodePath Finding { get; set; }

    public static async Task<PathNode> StartAsync(TeamCluster cluster, NodePath finding)
    {
        var description = Specs.Node(4, 4096);
        var agent = await FakeAgent.RegisterAsync(cluster.Group.Channel(Role.Agent, "n1"), "n1", description);
        var node = new PathNode(agent) { Finding = finding };
        await agent.UntilAsync(message => message.Registered is not null);
        node._serving = node.ServeAsync();
        await Wait.UntilAsync(() => cluster.State.Nodes.GetValueOrDefault("n1")?.Status == NodeStatus.NodeReady);
        return node;
    }

    public async ValueTask DisposeAsync()
    {
        agent.Dispose();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            await agent.UntilAsync(message => message.OpenStream is not null);
            await AnswerAsync(agent.Last.OpenStream);
        }
    }

    private async Task AnswerAsync(OpenStream open)
    {
        using var stream = agent.Attach();
        await stream.RequestStream.WriteAsync(new StreamChunk { Open = open.StreamId });
        await stream.ResponseStream.MoveNext();
        var (question, answer) = (stream.ResponseStream.Current.EngineMessage, new ExaminePathsResponse());
        if (open.EngineMethod.EndsWith("NodeFiles/Examine", StringComparison.Ordinal))
            foreach (var path in ExaminePathsRequest.Parser.ParseFrom(question).Paths)
                answer.Paths[path.Key] = Finding;
        await stream.RequestStream.WriteAsync(new StreamChunk { EngineMessage = answer.ToByteString() });
        await stream.RequestStream.WriteAsync(new StreamChunk { EngineEnd = new EngineCallEnd() });
        await stream.RequestStream.CompleteAsync();
        await stream.ResponseStream.ReadAllAsync().CountAsync();
    }
}
