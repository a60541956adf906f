using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Agent.Endpoints;

/// <summary>Tests the kernel's part of <c>x-orc-sleep</c>. The clients call node A.</summary>
[AfterGate]
public sealed class WakeTests : BalancedPair
{
    private const string Id = "shop/web";

    private Attachment _client = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _client = await A.AttachAsync("client", s_web.Id);
        Open.AddRange([TableA, TableB]);
    }

    [Fact]
    public async Task A_call_is_noticed_on_every_path_and_its_repeated_SYN_reaches_the_woken_service()
    {
        await ApplyAsync(In(SleepPhase.Asleep));
        var notices = 0;
        await TableA.NoticeCallsAsync(() => Interlocked.Increment(ref notices));
        var clients = new List<Task<string>>();
        foreach (var call in Paths())
        {
            clients.Add(call());
            await Wait.UntilAsync(() => Volatile.Read(ref notices) >= clients.Count);
            await Wait.UntilAsync("the call", async () => await TableA.TakeCalledAsync() is [Id]);
        }
        Assert.DoesNotContain("dport=80", A.Run("cat", "/proc/net/nf_conntrack"), StringComparison.Ordinal);

        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        await ApplyAsync(In(SleepPhase.Awake, Two));
        Assert.All(await Task.WhenAll(clients), said => Assert.StartsWith("two", said, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_service_that_cannot_wake_or_never_sleeps_refuses_at_once()
    {
        foreach (var service in new[] { In(SleepPhase.Failed), Service() })
        {
            await ApplyAsync(service);
            Assert.Equal("ConnectionRefused", Client.Tcp(_client.NetnsPath, s_virtualIp, 80));
            Assert.Equal("ConnectionRefused", Client.Tcp(Stranger.NetnsPath, A.Address, 8080));
            Assert.Empty(await TableA.TakeCalledAsync());
        }
    }

    [Fact]
    public async Task A_flood_of_SYNs_gives_one_entry_and_few_notices()
    {
        await ApplyAsync(In(SleepPhase.Asleep));
        var notices = 0;
        await TableA.NoticeCallsAsync(() => Interlocked.Increment(ref notices));
        var began = Environment.TickCount64;
        Namespaces.InNetwork(_client.NetnsPath, () => Enumerable.Range(1, 1000).Count(SendOneSyn));
        await Wait.UntilAsync(() => Volatile.Read(ref notices) > 0);
        Assert.InRange(notices, 1, 11 + ((Environment.TickCount64 - began) / 100));
        Assert.Equal([Id], await TableA.TakeCalledAsync());
        Assert.Empty(await TableA.TakeCalledAsync());
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Clients_wait_for_a_new_replica_that_does_not_listen_yet(bool isLocal)
    {
        var (replica, node, table) = isLocal ? (One, A, TableA) : (Two, B, TableB);
        await ApplyAsync(In(SleepPhase.Awake, replica));
        var change = new EndpointChange();
        change.Containers[replica.ContainerId] = new PublishedContainer([], replica.Addresses) { IsStarting = true };
        await table.ApplyAsync(change, Stop);

        var clients = Paths().Select(call => call()).ToList();
        await Wait.UntilAsync(() => SentResets(replica) >= clients.Count);
        Assert.Equal("ConnectionRefused", Client.Tcp(node.NetnsPath, Address(replica), 80));
        Open.Add(new NamedServer(replica.NetnsPath, "late"));
        Assert.All(await Task.WhenAll(clients), said => Assert.StartsWith("late", said, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Connections_of_clients_are_use_however_short_and_those_of_the_node_are_not()
    {
        Open.Add(new NamedServer(Two.NetnsPath, "two"));
        await ApplyAsync(In(SleepPhase.Awake, Two));
        var (use, services) = (new ConnectionUse(), ConnectionUse.ServicesByAddress([Service(Two)]));
        async Task<bool> IsUsedAsync() => use.FindUsed(
            await TableA.ListConnectionsAsync(new HashSet<IPAddress> { Address(Two) }), services,
            new HashSet<IPAddress> { Address(_client) }).Contains(Id);

        using (var probe = await ConnectAsync(A.NetnsPath, Address(Two), 80))
            Assert.False(await IsUsedAsync());
        foreach (var call in Paths().Append(() => AskAsync(_client.NetnsPath, Address(Two), 80)))
        {
            await call();
            Assert.True(await IsUsedAsync());
            await Wait.UntilAsync("the end of the use", async () => !await IsUsedAsync());
        }
        using var open = await ConnectAsync(_client.NetnsPath, s_virtualIp, 80);
        Assert.True(await IsUsedAsync() && await IsUsedAsync());
    }

    [Fact]
    public void Only_the_ports_on_which_a_replica_listens_for_others_are_open()
    {
        using var loopback = Namespaces.InNetwork(One.NetnsPath, () => new TcpListener(IPAddress.Loopback, 81));
        loopback.Start();
        Open.Add(new NamedServer(One.NetnsPath, "one"));

        Assert.Equal([80], ListeningPorts.List(One.NetnsPath)!);
    }

    private static ServiceEndpoint In(SleepPhase phase, params Attachment[] backends)
    {
        var service = Service(backends);
        (service.Sleep, service.SleepState) = (new SleepSpec(), new SleepState { Phase = phase });
        service.Ports.Add(new PortSpec { Target = 80, Published = 8081, HostIp = "127.0.0.1" });
        return service;
    }

    private static bool SendOneSyn(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _ = socket.ConnectAsync(s_virtualIp, port);
        return true;
    }

    // The last but one number of the line is OutRsts.
    private static int SentResets(Attachment replica) => int.Parse(
        Namespaces.InNetwork(replica.NetnsPath, () => File.ReadAllLines("/proc/thread-self/net/snmp"))
            .Last(line => line.StartsWith("Tcp:", StringComparison.Ordinal)).Split(' ')[^2],
        CultureInfo.InvariantCulture);

    private static async Task<Socket> ConnectAsync(string netns, IPAddress address, int port)
    {
        var socket = Namespaces.InNetwork(
            netns, () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        await socket.ConnectAsync(address, port, Stop).AsTask().WaitAsync(Wait.Limit, Stop);
        return socket;
    }

    private static async Task<string> AskAsync(string netns, IPAddress address, int port)
    {
        using var socket = await ConnectAsync(netns, address, port);
        var buffer = new byte[100];
        return Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, Stop));
    }

    private Func<Task<string>>[] Paths() =>
    [
        () => AskAsync(_client.NetnsPath, s_virtualIp, 80), () => AskAsync(Stranger.NetnsPath, A.Address, 8080),
        () => AskAsync(A.NetnsPath, IPAddress.Loopback, 8081),
    ];
}
