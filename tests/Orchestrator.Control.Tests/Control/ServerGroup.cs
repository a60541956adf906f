using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Hosting;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;
using Orchestrator.Web;

namespace Orchestrator.Tests.Control;

/// <summary>Real servers in this process on loopback, each with its own directory. Disposing removes them.</summary>
internal sealed class ServerGroup : IAsyncDisposable
{
    // The timers are long, so that a busy machine causes neither an election nor a lost node.
    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(2);
    private static readonly HeartbeatRule s_patient = new(HeartbeatRule.Default.Period, TimeSpan.FromSeconds(30));

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-servers-");
    // Tests start several servers at the same time.
    private ImmutableList<ControlServer> _servers = [];
    private readonly List<ServerChannel> _channels = [];
    private int _started;

    public IReadOnlyList<ControlServer> Servers => _servers;

    public string Root => _directory.FullName;

    public HeartbeatRule Heartbeat { get; init; } = s_patient;

    private static readonly ConditionalWeakTable<Xunit.Sdk.ITest, CancellationTokenSource> s_deadlines = [];

    public ILoggerFactory? Loggers { get; init; }

    /// <summary>
    /// The time limit for each test, so that a hanging test fails and does not delay the others.
    /// </summary>
    public static CancellationToken Deadline => Xunit.TestContext.Current is { Test: { } test, CancellationToken: var end }
        ? s_deadlines.GetValue(test, _ => Limit(end)).Token : Xunit.TestContext.Current.CancellationToken;

    public CertificateAuthority Authority
    {
        get
        {
            var cluster = _servers[0].Store.State.Cluster!;
            return CertificateAuthority.FromPem(cluster.Id, cluster.CaCertificatePem, cluster.CaKeyPem);
        }
    }

    public static async Task<ServerGroup> StartAsync(int servers, HeartbeatRule? heartbeat = null, ILoggerFactory? loggers = null)
    {
        var group = new ServerGroup { Heartbeat = heartbeat ?? s_patient, Loggers = loggers };
        await group.AddAsync(group.Options());
        for (var i = 1; i < servers; i++)
            await group.AddAsync(group.JoinOptions());
        return group;
    }

    public ServerOptions Options() => new()
    {
        DataDirectory = Path.Combine(_directory.FullName, $"{_started++}"),
        Listen = "127.0.0.1",
        ApiPort = TestPorts.Next(),
        RaftPort = TestPorts.Next(),
        Hostname = $"server{_started}",
        Heartbeat = Heartbeat,
        ElectionTimeout = ElectionTimeout,
        RunWeb = WebFront.RunAsync,
    };

    public ServerOptions JoinOptions(string? token = null) => Options() with
    {
        Join = [.. _servers.Select(s => s.ApiAddress)],
        Token = token ?? _servers[0].Store.State.Cluster!.ServerToken,
    };

    public async Task<ControlServer> AddAsync(ServerOptions options)
    {
        var server =
            await ControlServer.StartAsync(options, Loggers ?? new TestOutputLog($"{options.Hostname}"), Deadline);
        ImmutableInterlocked.Update(ref _servers, all => all.Add(server));
        return server;
    }

    public async Task StopAsync(ControlServer server)
    {
        ImmutableInterlocked.Update(ref _servers, all => all.Remove(server));
        await server.DisposeAsync();
    }

    public async Task<ControlServer> LeaderAsync()
    {
        ControlServer? leader = null;
        await Wait.UntilAsync(() => (leader = _servers.Find(s => s.Store.IsLeader)) is not null, "a leader");
        return leader!;
    }

    public ServerChannel Channel(Role role, string? id = null, params ControlServer[] servers) =>
        Channel(Credentials(role, id), servers);

    public ServerChannel Channel(Credentials credentials, params ControlServer[] servers)
    {
        var channel = new ServerChannel([.. (servers.Length > 0 ? servers : [.. _servers]).Select(s => s.ApiAddress)], credentials);
        _channels.Add(channel);
        return channel;
    }

    public Credentials Credentials(Role role, string? id = null) =>
        Authority.Issue(role, id ?? UsualId(role), DateTimeOffset.UtcNow);

    // A restored cluster refuses personal contexts of which it has no record.
    private string UsualId(Role role) =>
        role == Role.Admin && _servers[0].Store.State.Cluster!.RestoreId.Length > 0 ? "admin" : "someone";

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels)
            channel.Dispose();
        foreach (var server in _servers)
            await server.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    private static CancellationTokenSource Limit(CancellationToken end)
    {
        var limit = CancellationTokenSource.CreateLinkedTokenSource(end);
        limit.CancelAfter(TimeLimit.Milliseconds);
        TimeLimit.Begin("the calls of the test", TimeSpan.FromMilliseconds(TimeLimit.Milliseconds));
        return limit;
    }
}
