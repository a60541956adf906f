using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Control.Sources;

/// <summary>A node whose repository is a list of compose files, so that a test can stop a run at an exact point. It
/// applies with the token of the order, and its replicas run at once, or fail with the command "crash".</summary>
internal sealed class ScriptedGitNode : IAsyncDisposable
{
    public const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";

    private readonly TeamCluster _cluster;
    private readonly ServerChannel _channel;
    private readonly CancellationTokenSource _stop = new CancellationTokenSource();
    private readonly ConcurrentDictionary<string, string> _commits = [];
    private readonly Task _sessions;
    private string _head = "";

    public ScriptedGitNode(TeamCluster cluster)
    {
        (_cluster, _channel) = (cluster, cluster.Group.Channel(Role.Agent, "n1"));
        _sessions = KeepSessionAsync();
    }

    /// <summary>The answer to polls, as long as it is set.</summary>
    public GitProblem? Problem { get; set; }

    public List<string> OldKeyFiles { get; } = [];

    /// <summary>Runs before and after the apply, and gives the exit code.</summary>
    public Func<DeployOrder, Func<Task>, Task<int>>? Deploy { get; set; }

    public ConcurrentQueue<IMessage> Orders { get; } = [];

    public string Push(string serviceKeys = "") => _head = Commit(serviceKeys);

    public string Commit(string serviceKeys)
    {
        var id = $"{_commits.Count + 1:x8}".PadRight(40, 'c');
        _commits[id] = serviceKeys;
        return id;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _sessions;
        _stop.Dispose();
    }

    private async Task KeepSessionAsync()
    {
        var description = Specs.Node(4, 4096);
        description.Isolations.Add(new IsolationTrial { Level = Isolation.User });
        while (!_stop.IsCancellationRequested)
            try
            {
                using var agent = await FakeAgent.RegisterAsync(_channel, "n1", description);
                await ServeAsync(agent).WaitAsync(_stop.Token);
            }
            catch (Exception e) when (e is RpcException or InvalidOperationException or OperationCanceledException)
            {
                _channel.MoveOn();
                await Task.Delay(100);
            }
    }

    private async Task ServeAsync(FakeAgent agent)
    {
        while (true)
        {
            await agent.UntilAsync(message => message.OpenStream is not null || message.Assignments is not null);
            if (agent.Last.OpenStream is { } open)
                _ = AnswerAsync(agent, open);
            foreach (var put in agent.Last.Assignments?.Put ?? [])
                await agent.ReportAsync(StateOf(put), put.ReplicaId);
        }
    }

    private static ReplicaState StateOf(Assignment put) =>
        put.Desired != DesiredState.DesiredRunning ? ReplicaState.Shutdown
        : put.Spec.Container.Command is ["crash"] ? ReplicaState.Failed : ReplicaState.Running;

    private async Task AnswerAsync(FakeAgent agent, OpenStream open)
    {
        using var stream = agent.Attach();
        await stream.RequestStream.WriteAsync(new StreamChunk { Open = open.StreamId });
        await stream.ResponseStream.MoveNext();
        var body = stream.ResponseStream.Current.EngineMessage;
        IMessage answer = open.EngineMethod.Split('/')[^1] switch
        {
            "ScanHost" => new ScannedHost { HostKeys = { HostKey } },
            "ListRefs" => new ListedRefs { Problem = Problem, Refs = { ["HEAD"] = _head } },
            "Read" => Read(ReadOrder.Parser.ParseFrom(body)),
            "Deploy" => await DeployAsync(DeployOrder.Parser.ParseFrom(body)),
            _ => new Nothing(),
        };
        await stream.RequestStream.WriteAsync(new StreamChunk { EngineMessage = answer.ToByteString() });
        await stream.RequestStream.WriteAsync(new StreamChunk { EngineEnd = new EngineCallEnd() });
        await stream.RequestStream.CompleteAsync();
        await stream.ResponseStream.ReadAllAsync().CountAsync();
    }

    private ReadResult Read(ReadOrder order)
    {
        Orders.Enqueue(order);
        return new ReadResult
        {
            Commit = new GitCommit { Author = "Ann <ann@example.com>", Subject = "Change the shop" },
            Stacks = { new ReadStack { Directory = ".",
                Digest = ByteString.CopyFromUtf8($"={_commits[order.Commit]}") } },
            OldKeyFiles = { OldKeyFiles }, UsesSops = OldKeyFiles.Count > 0,
        };
    }

    private async Task<DeployReport> DeployAsync(DeployOrder order)
    {
        Orders.Enqueue(order);
        var (status, text) = (StatusCode.OK, "service web does not start");
        async Task ApplyAsync()
        {
            var method = order.OnlyPlans ? "Api/PlanCompose" : "Api/ApplyCompose";
            var project = _cluster.Shop(_commits[order.Commit]);
            project.Stack = order.Preview.Length > 0 ? PreviewNames.StackOf(order.Stack, order.Preview) : project.Stack;
            var answer = await _cluster.With(order.Token).TryAsync(method, project);
            (status, text) = answer.Status == StatusCode.OK ? (status, text) : answer;
        }
        var code = await (Deploy ?? SucceedAsync)(order, ApplyAsync);
        var result = new DeployResult { ExitCode = status == StatusCode.OK ? code : 1, Error = text };
        return new DeployReport { Output = "line of the \u001b[31mbuild\n", Result = result };
    }

    private static async Task<int> SucceedAsync(DeployOrder _, Func<Task> apply)
    {
        await apply();
        return 0;
    }
}
