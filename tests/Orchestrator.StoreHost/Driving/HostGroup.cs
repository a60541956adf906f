using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Orchestrator.Model;
using Orchestrator.Testing;

namespace Orchestrator.StoreHost.Driving;

/// <summary>
/// Server processes that form one cluster. It starts with one server and adds the others. Disposing removes everything.
/// </summary>
public sealed class HostGroup : IAsyncDisposable
{
    private static readonly TimeSpan s_callTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_reconnectPause = TimeSpan.FromMilliseconds(50);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-hosts-");
    private readonly X509Certificate2 _certificate;
    private readonly List<HostProcess> _hosts = [];
    private readonly SemaphoreSlim _search = new(1);
    private volatile HostProcess? _leader;

    private HostGroup(IReadOnlyDictionary<string, string> environment)
    {
        Environment = environment;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=store", key, HashAlgorithmName.SHA256);
        using var made = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllBytes(CertificateFile, made.Export(X509ContentType.Pkcs12));
        _certificate = X509CertificateLoader.LoadPkcs12FromFile(CertificateFile, null);
    }

    public IReadOnlyList<HostProcess> Hosts => _hosts;

    public IReadOnlyDictionary<string, string> Environment { get; }

    /// <summary>
    /// The server's program. It is the one beside this program, or the one in the variable, which may be compiled ahead
    /// of time like the product.
    /// </summary>
    public string Program { get; } =
        System.Environment.GetEnvironmentVariable("STORE_HOST_PROGRAM") ?? Path.Combine(AppContext.BaseDirectory, "Orchestrator.StoreHost");

    public string CertificateFile => Path.Combine(_directory.FullName, "certificate.pfx");

    public static async Task<HostGroup> StartAsync(int hosts, IReadOnlyDictionary<string, string>? environment = null)
    {
        var group = new HostGroup(environment ?? new Dictionary<string, string>());
        for (var i = 0; i < hosts; i++)
            await group.AddAsync();
        return group;
    }

    public async Task<HostProcess> AddAsync()
    {
        var (raft, api) = (TestPorts.Next(), TestPorts.Next());
        var host = new HostProcess(Path.Combine(_directory.FullName, $"{_hosts.Count}"), raft, api, this);
        _hosts.Add(host);
        await host.StartAsync(bootstrap: _hosts.Count == 1);
        if (_hosts.Count > 1)
            await RequireAsync(async leader => (await leader.Client.AddMemberAsync(new() { RaftAddress = host.RaftAddress })).Error);
        return host;
    }

    /// <summary>Repeats a call at the present leader until it returns no error.</summary>
    public Task RequireAsync(Func<HostProcess, Task<string>> call) =>
        Wait.UntilNoErrorAsync("a call at the leader", async () => await call(await LeaderAsync()));

    public async Task<HostProcess> LeaderAsync(HostProcess? other = null, CancellationToken cancellation = default)
    {
        HostProcess? found = null;
        await Wait.UntilAsync("a leader", async () =>
        {
            cancellation.ThrowIfCancellationRequested();
            return (found = await FindLeaderAsync(other)) is not null;
        });
        return _leader = found!;
    }

    /// <summary>Retries with the same request id until a leader acknowledges.</summary>
    public async Task<ChangeResult> ProposeAsync(Change change, CancellationToken cancellation)
    {
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            var host = _leader ?? await SharedLeaderAsync(cancellation);
            try
            {
                var reply = await host.Client.ProposeAsync(change, deadline: DateTime.UtcNow + s_callTimeout, cancellationToken: CancellationToken.None);
                if (reply.Result is { } result)
                    return result;
            }
            catch (RpcException)
            {
                // The server is down, paused or starting, so another one leads or will lead.
            }
            Interlocked.CompareExchange(ref _leader, null, host);
            await Task.Delay(20, cancellation);
        }
    }

    /// <summary>Waits until the server has everything that the leader has now.</summary>
    public async Task CaughtUpAsync(HostProcess host)
    {
        var goal = (await StatusAsync(await LeaderAsync(), 5000))?.Revision ?? 0;
        await Wait.UntilAsync($"{host.RaftAddress} to have revision {goal}", async () =>
            (await StatusAsync(host, 500))?.Revision >= goal);
    }

    /// <summary>Waits until all servers have the same state. A timeout reports the state of each.</summary>
    public Task AgreeAsync() => Wait.UntilNoErrorAsync("the same state on all servers", async () =>
    {
        var statuses = await Task.WhenAll(_hosts.Select(h => StatusAsync(h, 5000, digest: true)));
        if (statuses.All(s => s is not null) && statuses.DistinctBy(s => (s!.Revision, s.Digest)).Count() == 1)
            return "";
        return string.Join('\n', _hosts.Zip(
            statuses, (h, s) => $"{h.RaftAddress}, running {h.IsRunning}: {s?.ToString() ?? "no answer"}"));
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var host in _hosts)
            await host.DisposeAsync();
        _certificate.Dispose();
        _search.Dispose();
        _directory.Delete(recursive: true);
    }

    internal GrpcChannel Connect(int apiPort) => GrpcChannel.ForAddress($"https://127.0.0.1:{apiPort}", new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler
        {
            EnableMultipleHttp2Connections = true,
            ConnectTimeout = TimeSpan.FromSeconds(1),
            SslOptions = new()
            {
                TargetHost = "store",
                ClientCertificates = [_certificate],
                RemoteCertificateValidationCallback = (_, peer, _, _) => peer?.GetCertHashString() == _certificate.GetCertHashString(),
            },
        },
        DisposeHttpClient = true,
        // The default back-off would ignore a restarted server for seconds.
        InitialReconnectBackoff = s_reconnectPause,
        MaxReconnectBackoff = s_reconnectPause,
    });

    // Only one writer searches, because the requests of all writers would slow down the servers that are starting.
    private async Task<HostProcess> SharedLeaderAsync(CancellationToken cancellation)
    {
        await _search.WaitAsync(cancellation);
        try
        {
            return _leader ?? await LeaderAsync(null, cancellation);
        }
        finally
        {
            _search.Release();
        }
    }

    private async Task<HostProcess?> FindLeaderAsync(HostProcess? other)
    {
        foreach (var host in _hosts.Where(h => h != other && h.IsRunning))
            if ((await StatusAsync(host, 500))?.Leader == true)
                return host;
        return null;
    }

    private static async Task<StatusReply?> StatusAsync(HostProcess host, int milliseconds, bool digest = false)
    {
        try
        {
            return await host.Client.StatusAsync(new() { Digest = digest }, deadline: DateTime.UtcNow.AddMilliseconds(milliseconds));
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
