using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Http;
using Orchestrator.Http.Proxy;
using Orchestrator.Http.Serving;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Prometheus;
using Xunit;

namespace Orchestrator.Tests.Http;

/// <summary>
/// A node's HTTP ingress on free ports. The replicas are real servers, each at its own loopback address.
/// </summary>
internal sealed class TestIngress : IAsyncDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-http-");
    private readonly List<WebApplication> _replicas = [];
    private readonly ConcurrentBag<IDisposable> _clients = [];
    private readonly List<TcpListener> _listeners = [];
    private readonly ConcurrentDictionary<string, byte[]> _certificates = [];
    private readonly AccessLog _log;
    private readonly CollectorRegistry _registry = Metrics.NewCustomRegistry();
    private int _port;

    public TestIngress(int port = 0, int tlsPort = 0, HttpSettings? settings = null)
    {
        _log = new AccessLog(Path.Combine(_directory.FullName, "access.log"), NullLogger.Instance);
        Ingress = new HttpIngress(
            new RequestRecords(_log, Metrics.WithCustomRegistry(_registry)),
            new CertificateStore((version, _) => Task.FromResult(_certificates.GetValueOrDefault(version)), _ => { }, NullLogger.Instance),
            (token, _) => Task.FromResult(token == "asked" ? "asked.proof" : null), NullLoggerFactory.Instance, port,
                tlsPort, settings);
    }

    public HttpIngress Ingress { get; }

    public int ReplicaPort => _port;

    /// <summary>The contents of secrets by their versions.</summary>
    public IDictionary<string, byte[]> Secrets => _certificates;

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Starts a replica. All replicas have the same port.</summary>
    /// <returns>The replica's address.</returns>
    public async Task<string> RunAsync(
        RequestDelegate answer, HttpProtocols protocols = HttpProtocols.Http1, X509Certificate2? certificate = null)
    {
        var address = $"127.0.{Random.Shared.Next(1, 250)}.{_replicas.Count + 2}";
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Parse(address), _port, listen =>
        {
            listen.Protocols = protocols;
            if (certificate is not null)
                listen.UseHttps(certificate);
        }));
        var app = builder.Build();
        app.UseWebSockets();
        app.Run(answer);
        await app.StartAsync(Cancellation);
        _replicas.Add(app);
        _port = new Uri(app.Urls.Single()).Port;
        return address;
    }

    /// <summary>Starts a replica that handles its connections itself.</summary>
    /// <param name="serve">Handles a connection, which is closed afterwards.</param>
    /// <returns>The replica's address.</returns>
    public string Run(Func<RawConnection, Task> serve)
    {
        var address = $"127.0.{Random.Shared.Next(1, 250)}.{_listeners.Count + 100}";
        var listener = new TcpListener(IPAddress.Parse(address), _port);
        listener.Start();
        _listeners.Add(listener);
        _port = ((IPEndPoint)listener.LocalEndpoint).Port;
        _ = ServeAsync(listener, serve);
        return address;
    }

    /// <summary>Connects to the port without TLS, or to the one with TLS.</summary>
    public async Task<RawConnection> ConnectAsync(string? tlsName = null)
    {
        var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, tlsName is null ? Ingress.Ports.Plain : Ingress.Ports.Tls,
            Cancellation);
        var connection = new RawConnection(client);
        _clients.Add(connection);
        if (tlsName is not null)
            await connection.BeginTlsAsync(tlsName);
        return connection;
    }

    /// <summary>An address where no program listens.</summary>
    public static string Nobody => "127.0.251.1";

    /// <summary>Sets all endpoints, and waits until the right ports are open.</summary>
    public async Task SetAsync(params ServiceEndpoint[] endpoints)
    {
        Ingress.Update(endpoints, ["net"], []);
        var tls = endpoints.Any(e => e.Http.Any(r => r.HasTls()));
        await Wait.UntilAsync(() => Ingress.Ports.Plain > 0 == endpoints.Length > 0 && Ingress.Ports.Tls > 0 == tls);
    }

    public ServiceEndpoint Service(string name, string host, params IEnumerable<string> replicas) => new()
    {
        ServiceId = name,
        Http = { new HttpRoute { Host = host, Path = "/", Port = Math.Max(1, _port) } },
        Networks = { new EndpointNetwork { NetworkId = "net", Backends = { replicas.Select(a => new Backend { Address = a }) } } },
    };

    /// <summary>Makes a self-signed certificate with its key.</summary>
    public static string MakePem(string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var made = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        return $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <summary>Adds certificates for the hosts of the service's routes.</summary>
    public ServiceEndpoint WithTls(ServiceEndpoint service)
    {
        foreach (var route in service.Http)
        {
            (route.Certificate, route.CertificateVersion) = ("tls", $"v-{route.Host}");
            _certificates[route.CertificateVersion] = Encoding.UTF8.GetBytes(MakePem(route.Host));
        }
        return service;
    }

    /// <summary>
    /// A client that sends requests for all hosts to this node. <paramref name="seen"/> gets the names of the received
    /// certificates. With <paramref name="peer"/>, the requests go to that server instead.
    /// </summary>
    public HttpClient Client(List<string>? seen = null, PeerServer? peer = null)
    {
        var client = new HttpClient(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            UseCookies = false,
            ConnectCallback = async (context, cancellation) =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                var port = context.DnsEndPoint.Port == 80 ? peer?.Port ?? Ingress.Ports.Plain
                    : peer?.TlsPort ?? Ingress.Ports.Tls;
                await socket.ConnectAsync(IPAddress.Loopback, port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
            SslOptions =
            {
                RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                {
                    seen?.Add(((X509Certificate2)certificate!).GetNameInfo(X509NameType.SimpleName, false));
                    return certificate is not null;
                },
            },
        });
        _clients.Add(client);
        return client;
    }

    /// <summary>The access log, as soon as it has this many lines.</summary>
    public async Task<string[]> LogAsync(int lines)
    {
        var path = Path.Combine(_directory.FullName, "access.log");
        await Wait.UntilAsync(() => File.Exists(path) && File.ReadAllLines(path).Length >= lines);
        return await File.ReadAllLinesAsync(path, Cancellation);
    }

    public async Task<string> MetricsAsync()
    {
        using var text = new MemoryStream();
        await _registry.CollectAndExportAsTextAsync(text, Cancellation);
        return Encoding.UTF8.GetString(text.ToArray());
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            client.Dispose();
        await Ingress.DisposeAsync();
        await _log.DisposeAsync();
        foreach (var replica in _replicas)
            await replica.DisposeAsync();
        foreach (var listener in _listeners)
            listener.Dispose();
        _directory.Delete(recursive: true);
    }

    private static async Task ServeAsync(TcpListener listener, Func<RawConnection, Task> serve)
    {
        try
        {
            while (true)
                _ = ServeAsync(new RawConnection(await listener.AcceptTcpClientAsync()), serve);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }

    private static async Task ServeAsync(RawConnection connection, Func<RawConnection, Task> serve)
    {
        using (connection)
            try
            {
                await serve(connection);
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                // The node has closed the connection.
            }
    }
}
