using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;

namespace Orchestrator.Tests.Control.Store;

/// <summary>
/// Stores in this process over loopback and mutual TLS, each with its own directory. Disposing removes them.
/// </summary>
internal sealed class StoreCluster : IAsyncDisposable
{
    private static readonly X509Certificate2 s_certificate = MakeCertificate();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-store-");
    private readonly List<Server> _servers = [];

    public static SslClientAuthenticationOptions ClientTls { get; } = new()
    {
        TargetHost = "store",
        ClientCertificates = [s_certificate],
        RemoteCertificateValidationCallback = (_, peer, _, _) => peer is not null && peer.GetCertHashString() == s_certificate.GetCertHashString(),
    };

    public IReadOnlyList<Server> Servers => _servers;

    public static CancellationToken Deadline => ServerGroup.Deadline;

    /// <summary>Starts one server and adds the others.</summary>
    public static async Task<StoreCluster> StartAsync(int servers, Func<StoreOptions, StoreOptions>? with = null)
    {
        var cluster = new StoreCluster();
        await cluster.AddServerAsync(bootstrap: true, with);
        for (var i = 1; i < servers; i++)
        {
            var joiner = await cluster.AddServerAsync(bootstrap: false, with);
            await cluster.AtLeaderAsync(async store =>
            {
                await store.AddMemberAsync(joiner.Address, Deadline);
                return true;
            });
        }
        return cluster;
    }

    /// <param name="directory">The directory of the server; null for a new one in the directory of the cluster.</param>
    public async Task<Server> AddServerAsync(bool bootstrap, Func<StoreOptions, StoreOptions>? with = null, string? directory = null)
    {
        var server = new Server(Path.Combine(directory ?? _directory.FullName, $"{_servers.Count}"), bootstrap, with ?? (o => o));
        await server.StartAsync();
        _servers.Add(server);
        return server;
    }

    public async Task<Server> LeaderAsync()
    {
        Server? leader = null;
        await Wait.UntilAsync(() =>
            (leader = _servers.FirstOrDefault(s => s.IsRunning && s.Store.IsLeader)) is not null);
        return leader!;
    }

    /// <summary>Retries with the same request id, as clients do.</summary>
    public Task<ChangeResult> ProposeAsync(Change change) =>
        AtLeaderAsync(store => store.ProposeAsync(change, Deadline));

    /// <summary>Repeats the action if the leadership is lost, which can happen on a busy machine.</summary>
    private Task<T> AtLeaderAsync<T>(Func<ReplicatedStore, Task<T>> action) => Wait.UntilSucceedsAsync(
        async () => await action((await LeaderAsync()).Store), e => e is NotLeaderException or OutcomeUnknownException);

    /// <summary>Waits until all running servers have the same state and the same members.</summary>
    public Task AgreeAsync(int members) => Wait.UntilAsync(() =>
        _servers.Where(s => s.IsRunning && s.Store.Members.Count == members)
            .Select(s => Convert.ToHexString(s.Store.State.Digest())).ToList() is var digests
        && digests.Count == _servers.Count(s => s.IsRunning) && digests.Distinct().Count() == 1);

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.StopAsync();
        _directory.Delete(recursive: true);
    }

    public static Change PutStack(string name, string requestId = "") => new()
    {
        RequestId = requestId,
        NowMs = 1,
        Operations = { new Operation { PutStack = new() { Spec = new() { Name = name } } } },
    };

    public static Change Found(int level) =>
        new Change { Operations = { new Operation { PutCluster = new Cluster { Id = "a", FormatLevel = level } } } };

    private static X509Certificate2 MakeCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return X509CertificateLoader.LoadPkcs12(made.Export(X509ContentType.Pkcs12), null);
    }

    internal sealed class Server(string directory, bool bootstrap, Func<StoreOptions, StoreOptions> with)
    {
        private ReplicatedStore? _store;
        private bool _started;

        public ReplicatedStore Store => _store ?? throw new InvalidOperationException("stopped");

        public bool IsRunning => _store is not null;

        public string Directory => directory;

        public string Address { get; private set; } = FreeAddress();

        public async Task StartAsync()
        {
            while (_store is null)
            {
                try
                {
                    _store = await ReplicatedStore.OpenAsync(with(Options()), Deadline);
                    _started = true;
                }
                catch (SocketException) when (!_started)
                {
                    System.IO.Directory.Delete(directory, recursive: true);
                    Address = FreeAddress();
                }
            }
        }

        public async Task StopAsync()
        {
            if (_store is { } store)
                await store.DisposeAsync();
            _store = null;
        }

        private StoreOptions Options() => new()
        {
            Directory = directory,
            ListenAddress = Address,
            PublicAddress = Address,
            Bootstrap = bootstrap,
            Tls = new(
                new SslServerAuthenticationOptions
                {
                    ServerCertificate = s_certificate,
                    ClientCertificateRequired = true,
                    RemoteCertificateValidationCallback = (_, peer, _, _) => peer is not null && peer.GetCertHashString() == s_certificate.GetCertHashString(),
                },
                ClientTls),
            Loggers = new TestOutputLog(Address),
            ElectionTimeout = ServerGroup.ElectionTimeout,
        };

        private static string FreeAddress() => $"127.0.0.1:{TestPorts.Next()}";
    }
}
