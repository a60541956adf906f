using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Membership;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using ApiClient = Orchestrator.Model.Api.ApiClient;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>A real server with the nodes a, b and c. A database runs on a with two volumes, and b is its standby.
/// </summary>
internal sealed class StandbyCluster : IAsyncDisposable
{
    public const string Data = "shop_data", Log = "shop_log";

    private readonly Dictionary<string, StorageAgent> _agents = [];
    private CancellationTokenSource _ended = new CancellationTokenSource();
    private Task _running;
    private ServerOptions? _options;

    private StandbyCluster(ServerGroup servers)
    {
        (Servers, Api) = (servers, new ApiClient(servers.Channel(Role.Admin)));
        _running = RunReplicasAsync();
    }

    public static CancellationToken Stop => ServerGroup.Deadline;

    public ServerGroup Servers { get; }

    public ApiClient Api { get; }

    public ClusterState State => Servers.Servers[0].Store.State;

    public StandbyGroup Group => StandbyGroups.Find(State, Data)!;

    public StorageAgent this[string node] => _agents[node];

    /// <param name="losesOwner">If true, the owner has no agent, so that the test decides when it is down.</param>
    public static async Task<StandbyCluster> StartAsync(bool losesOwner = false)
    {
        var patient = new HeartbeatRule(HeartbeatRule.Default.Period, TimeSpan.FromMinutes(10));
        var cluster = new StandbyCluster(await ServerGroup.StartAsync(1, patient));
        await cluster.JoinAsync("a", connects: !losesOwner);
        var database = Specs.Service("db").Mount("data").Mount("log").With(db => db.FenceAfterMs = 3_600_000);
        foreach (var mount in database.Container.Mounts)
            mount.Standby = new StandbyPolicy();
        await cluster.DoAsync(Specs.Put(Specs.Stack("shop", database).WithItsVolumes()));
        await cluster.RunsOnAsync("a");
        await cluster.JoinAsync("b");
        await Wait.UntilAsync(() => cluster.Group.Record.NodeId == "b");
        await cluster.JoinAsync("c");
        return cluster;
    }

    /// <summary>Starts a server that has no agent yet.</summary>
    public static async Task<StandbyCluster> StartAloneAsync(RestoreOptions? restore = null)
    {
        var servers = new ServerGroup { Heartbeat = new(HeartbeatRule.Default.Period, TimeSpan.FromMinutes(10)) };
        var options = servers.Options();
        await servers.AddAsync(options with { Restore = restore });
        return new StandbyCluster(servers) { _options = options };
    }

    public static async Task<string> RefusalAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<RpcException>(call)).Status.Detail;

    public static async Task<string> LastStepAsync(AsyncServerStreamingCall<VolumeProgress> call)
    {
        using (call)
            return (await call.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop)).Step;
    }

    public VolumeCopy Copy(string node, string volume = Data) => State.Volumes[volume].On(node)!;

    public string[] Holders(string volume = Data) =>
        [.. State.Volumes[volume].Copies.Where(copy => !copy.LeftBehind).Select(copy => copy.NodeId)];

    public Task RunsOnAsync(string node) => Wait.UntilAsync(() => State.ReplicasOn(node).All.Values.Any(replica =>
        replica.State() == ReplicaState.Running && replica.Desired == DesiredState.DesiredRunning));

    public Task UnusedAsync() => Wait.UntilAsync(() => !State.Replicas.Values.Any(r => r.IsLive() && r.IsPlaced()));

    public async Task DoAsync(params IEnumerable<Operation> operations) =>
        Assert.Null(await TryAsync(operations, Stop));

    public Task SetStatusAsync(string node, NodeStatus status) =>
        DoAsync(new Operation { SetNodeStatus = new NodeStatusChange { NodeId = node, Status = status } });

    /// <summary>Marks the owner as down, and gives up its replica, as after the lease.</summary>
    public async Task LoseOwnerAsync()
    {
        await SetStatusAsync("a", NodeStatus.NodeDown);
        await DoAsync(
            Group.Users.Select(r => new Operation { OrphanReplica = new OrphanReplica { ReplicaId = r.Id } }));
        await Wait.UntilAsync(() => Group.Record.Silence?.NodeRevision == Group.Owner!.Revision);
    }

    /// <summary>Lets the node report a copy of the present epoch.</summary>
    public Task ReportCopyAsync(string node, string snapshot = "s", long freshMs = 1) => ReportAsync(node, copy =>
    {
        (copy.Epoch, copy.Snapshot, copy.FreshMs) = (Group.Record.Epoch, snapshot, freshMs);
        copy.CopyPosition = "old:9";
    });

    public Task ReportAsync(string node, Action<PooledVolume> change)
    {
        List<PooledVolume> volumes = [new PooledVolume { Name = Data }, new PooledVolume { Name = Log }];
        volumes.ForEach(change);
        return this[node].SendAsync(new AgentMessage { Standbys = new StandbyReport { Volumes = { volumes } } });
    }

    public Task ReportReplacedAsync(string node, params ReplacedFiles[] files) =>
        this[node].SendAsync(new AgentMessage { Machine = new MachineReport { Replaced = { files } } });

    /// <summary>Lets the owner come back with older files than those of its standby.</summary>
    public async Task RollBackAsync()
    {
        await ReportCopyAsync("b");
        await ReportAsync("a", own => (own.HasFiles, own.Position, own.Run) = (true, "old:3", "new"));
        await Wait.UntilAsync(() => Group.Doubt is { Kind: DataObstacleKind.Behind });
        await UnusedAsync();
    }

    /// <summary>Lets c report files of the same origin, which have a history of their own.</summary>
    public async Task AddRivalAsync()
    {
        var files = State.Volumes.Keys.Select(name => new StoredVolume
        {
            Name = name, Identity = DataIdentities.First(Copy("a", name).Identity.Id, "rival"),
        });
        await DoAsync(new Operation { AdoptVolumes = new AdoptVolumes { NodeId = "c", Volumes = { files } } });
        await UnusedAsync();
    }

    public async Task JoinAsync(string node, bool connects = true, string process = "")
    {
        var description = Specs.Node(4, 4096).With(d => (d.KeepsStandbys, d.ReachesVolumes) = (true, true));
        if (connects)
        {
            var register =
                new Register { NodeId = node, Hostname = node, Description = description, Process = process };
            _agents[node] = await StorageAgent.RegisterAsync(Servers.Channel(Role.Agent, node), register);
            return;
        }
        await DoAsync(
            new Operation { PutNode = new PutNode { Id = node, Hostname = node, Description = description } });
        await SetStatusAsync(node, NodeStatus.NodeReady);
    }

    /// <summary>Ends the only server and starts it again, so that a new leader has nothing but the log.</summary>
    public async Task ReplaceLeaderAsync()
    {
        await _ended.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
        await Servers.StopAsync(Servers.Servers[0]);
        await Servers.AddAsync(_options!);
        await Servers.LeaderAsync();
        foreach (var (node, agent) in _agents.ToList())
        {
            await agent.DisposeAsync();
            await JoinAsync(node);
        }
        _ended = new CancellationTokenSource();
        _running = RunReplicasAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
        foreach (var agent in _agents.Values)
            await agent.DisposeAsync();
        await Servers.DisposeAsync();
    }

    private async Task<Refusal?> TryAsync(IEnumerable<Operation> operations, CancellationToken stop)
    {
        var change = new Change { NowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), Operations = { operations } };
        return (await Servers.Servers[0].Store.ProposeAsync(change, stop)).Refusal;
    }

    // Each replica starts and stops as soon as the leader wants it.
    private async Task RunReplicasAsync()
    {
        var store = Servers.Servers[0].Store;
        for (var state = State; ; state = await store.WaitForRevisionAfterAsync(state.Revision, _ended.Token))
        {
            foreach (var replica in state.Replicas.Values.Where(r => r.IsPreparing() && !r.Preparation.Done))
            {
                var (nodeId, revision) = (replica.Preparation.NodeId, replica.Preparation.Revision);
                var pulled = new SetPrepared { ReplicaId = replica.Id, NodeId = nodeId, Revision = revision };
                if (nodeId.Length > 0)
                    await TryAsync([new Operation { SetPrepared = pulled }], _ended.Token);
            }
            foreach (var replica in state.Replicas.Values.Where(replica => replica.IsLive() && replica.IsPlaced()))
            {
                var next = replica.Desired == DesiredState.DesiredRunning
                    ? ReplicaState.Running : ReplicaState.Shutdown;
                var report = new SetObserved
                {
                    ReplicaId = replica.Id, NodeId = replica.NodeId,
                    Observed = new Observed { State = next, StartedMs = 1 },
                };
                if (replica.State() != next)
                    await TryAsync([new Operation { SetObserved = report }], _ended.Token);
            }
        }
    }
}
