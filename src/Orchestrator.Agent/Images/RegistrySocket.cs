using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Images;

/// <summary>Answers the process that serves the registry at a unix socket. Only the user of this process may open
/// it.</summary>
internal sealed class RegistrySocket : IAsyncDisposable
{
    public const string FileName = "agent.sock";

    // Allow larger messages than gRPC does by default, because a manifest can have thousands of references.
    private const int MessageBytesMax = 16 << 20;
    private const uint OwnerOnly = 0x180;

    // Let other users pass through this directory, but not list it. The process has no privileges, and must reach its
    // socket in it.
    private const UnixFileMode OthersPass = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    private readonly WebApplication _app;

    private RegistrySocket(WebApplication app) => _app = app;

    /// <exception cref="IOException">The socket cannot be created.</exception>
    public static async Task<RegistrySocket> StartAsync(
        string path, uint user, ClusterRegistryRelay relay, ContentEndpoint content, ILoggerFactory loggers)
    {
        if (!Directory.Exists(Path.GetDirectoryName(path)))
            Directory.CreateDirectory(Path.GetDirectoryName(path)!, OthersPass);
        // The socket is a leftover, because only one agent runs in this directory.
        File.Delete(path);
        var app = Build(path, relay, content, loggers);
        await app.StartAsync();
        // Until the owner changes, only root can connect, because others may not write to a new socket.
        FileSystem.ChangeMode(path, OwnerOnly);
        FileSystem.ChangeOwner(path, user, user);
        return new RegistrySocket(app);
    }

    public async ValueTask DisposeAsync()
    {
        using (var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1), TimeProvider.System))
            await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
    }

    private static WebApplication Build(
        string path, ClusterRegistryRelay relay, ContentEndpoint content, ILoggerFactory loggers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MessageBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.Interceptors.Add<RegistryFailures>();
        });
        builder.Services.AddSingleton(relay);
        builder.Services.AddSingleton(content);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.ListenUnixSocket(path, listen => listen.Protocols = HttpProtocols.Http2));
        var app = builder.Build();
        app.MapGrpcService<ClusterRegistryRelay>();
        app.MapGrpcService<ContentEndpoint>();
        return app;
    }
}
