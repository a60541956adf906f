using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Standbys;
using Orchestrator.Control.Trust;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Transport;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>Runs the owner of the volume "data" in a real pool. The test acts as its standby.</summary>
internal sealed class OwnerLab : IAsyncDisposable
{
    private static readonly CertificateAuthority s_authority = CertificateAuthority.Create("c");

    private readonly CancellationTokenSource _ended = new CancellationTokenSource(2 * Wait.Limit);
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-owner-").FullName;
    private readonly Task _running;

    public OwnerLab(ContainerEngine engine, bool extendsLease = false)
    {
        var credentials = s_authority.Issue(Role.Agent, "owner", DateTimeOffset.UtcNow);
        var parts = new StandbyParts(engine, BootTime.Provider, NullLogger.Instance)
        {
            Identity = () => credentials, Now = () => default, Pull = (_, _) => Task.CompletedTask,
            Extend = (_, fromMs) => Extensions.Enqueue(fromMs),
        };
        var order = new StandbyOrder
        {
            PeerId = "standby", ExtendsLease = extendsLease, KeepMs = 3_600_000,
            Volumes = { new OrderedVolume { Name = "data", Epoch = 7 } },
        };
        Node = new StandbyNode(parts, () => { });
        Node.Apply(new StandbyOrders { Owned = { order } });
        _running = Node.RunAsync(SocketPath, 0, _ended.Token);
    }

    public StandbyNode Node { get; }

    public ConcurrentQueue<long> Extensions { get; } = [];

    private string SocketPath => Path.Combine(_directory, "copies.sock");

    public async Task<CopyConnection> ConnectAsync(string caller = "standby")
    {
        await Wait.UntilAsync(() => Node.Owned.Count > 0 && Path.Exists(SocketPath));
        var socket = await Wait.UntilSucceedsAsync(OpenAsync, error => error is SocketException);
        return await CopyConnection.ConnectAsync(
            new NetworkStream(socket, ownsSocket: true), s_authority.Issue(Role.Agent, caller, DateTimeOffset.UtcNow),
            "owner", _ended.Token);
    }

    /// <summary>Asks for a copy, as a standby whose last good copy came with the given answer.</summary>
    public async Task<CopyAnswer> CopyAsync(CopyAnswer? last = null)
    {
        using var owner = await ConnectAsync();
        var known = new KnownSnapshots { Name = "data", Epoch = 7 };
        if (last is not null)
        {
            known.Snapshots.Add(last.Snapshot);
            known.Position = SnapshotPositions.EndOf(last.Positions["data"]);
        }
        var answer = await AskAsync(owner, new CopyRequest { Volumes = { known } });
        if (answer.Error.Length == 0 && answer.Snapshot != last?.Snapshot)
            await owner.ReadStreamAsync(_ => { }, _ended.Token).CountAsync(_ended.Token);
        return answer;
    }

    public Task<CopyAnswer> OfferAsync(CopyConnection owner, bool extends = true) => AskAsync(owner, new CopyRequest
    {
        Lease = new LeaseOffer { Extends = extends }, Volumes = { new KnownSnapshots { Name = "data", Epoch = 7 } },
    });

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ended.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private async Task<CopyAnswer> AskAsync(CopyConnection owner, CopyRequest request)
    {
        await owner.WriteAsync(request, _ended.Token);
        return await owner.ReadAsync(CopyAnswer.Parser, _ended.Token);
    }

    private async Task<Socket> OpenAsync()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath), _ended.Token);
        return socket;
    }
}
