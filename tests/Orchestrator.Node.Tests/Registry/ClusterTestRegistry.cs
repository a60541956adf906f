using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Orchestrator.Registry;
using Orchestrator.Registry.Clustering;

namespace Orchestrator.Tests.Registry;

/// <summary>The registry of a cluster with one node. Its parts call each other by real sockets.</summary>
internal sealed class ClusterTestRegistry : TestRegistry
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-cluster-registry-");
    private readonly RegistryLimits _limits;
    private readonly TimeProvider _time;
    private WebApplication _servers = null!;
    private WebApplication _app = null!;
    private ClusterFront _front = null!;

    private readonly X509Certificate2? _certificate;

    private ClusterTestRegistry(RegistryLimits? limits, TimeProvider? time, X509Certificate2? certificate) =>
        (_limits, _time, _certificate) = (limits ?? new RegistryLimits(), time ?? TimeProvider.System, certificate);

    public MemoryClusterRegistry Servers { get; } = new();

    public TestNode Node { get; private set; } = null!;

    public override Uri Address =>
        new(_app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

    public override string Unfinished => Node.Uploads;

    public string ServerSocket => Path.Combine(_directory.FullName, "servers.sock");

    /// <param name="limits">The limits for clients.</param>
    /// <param name="time">The clock; null for that of the machine.</param>
    /// <param name="certificate">The certificate for TLS; null for plain HTTP.</param>
    public static async Task<ClusterTestRegistry> StartAsync(
        RegistryLimits? limits = null, TimeProvider? time = null, X509Certificate2? certificate = null)
    {
        var registry = new ClusterTestRegistry(limits, time, certificate);
        await registry.StartAsync();
        return registry;
    }

    /// <summary>Returns a client that logs in.</summary>
    public HttpClient ClientOf(string login)
    {
        var handler = new SocketsHttpHandler();
        handler.SslOptions.RemoteCertificateValidationCallback =
            (_, peer, _, _) => peer?.GetCertHashString() == _certificate?.Thumbprint;
        var client = new HttpClient(handler) { BaseAddress = Address };
        client.DefaultRequestHeaders.Authorization =
            new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        return client;
    }

    public override void Clean()
    {
        _front.Clean(_time.GetUtcNow() - _limits.UploadLife);
        Node.Registry.Clean();
    }

    public override async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _app.DisposeAsync();
        _front.Dispose();
        await Node.DisposeAsync();
        await _servers.DisposeAsync();
        _directory.Delete(recursive: true);
    }

    private async Task StartAsync()
    {
        _servers = Serve(kestrel => kestrel.ListenUnixSocket(ServerSocket, l => l.Protocols = HttpProtocols.Http2));
        _servers.MapGrpcService<MemoryClusterRegistry>();
        await _servers.StartAsync();
        Node = await TestNode.StartAsync(ServerSocket, _time);
        _front = ClusterFront.Create(
            Node.SocketPath,
            new(Path.Combine(Node.Store.Root, "blobs"), Path.Combine(Node.Store.Root, "arriving"), Node.Uploads),
            _limits, Loggers, _time);
        _app = Serve(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            if (_certificate is not null)
                listen.UseHttps(_certificate);
        }));
        _app.Run(_front.HandleAsync);
        await _app.StartAsync();
        Client = ClientOf("ann:secret");
    }

    private WebApplication Serve(Action<KestrelServerOptions> listen)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(Loggers);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(Servers);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(listen);
        return builder.Build();
    }
}
