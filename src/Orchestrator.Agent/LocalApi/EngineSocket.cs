using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.History;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Building;
using Orchestrator.Linux;
using Orchestrator.Local.UseCases;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Serves requests about this machine at RUNDIR/engine.sock. Only the owner of the socket, root, may open
/// it.</summary>
internal sealed class EngineSocket : IAsyncDisposable
{
    public const string FileName = "engine.sock";

    private const int MessageBytesMax = 16 << 20;
    private const uint OwnerOnly = 0x180;

    private readonly WebApplication _app;

    private EngineSocket(WebApplication app) => _app = app;

    /// <exception cref="IOException">The socket cannot be created.</exception>
    public static async Task<EngineSocket> StartAsync(
        string runDirectory, MachineUseCases machine, ImageBuilder builder, ReplicaList replicas,
        NodeFilesEndpoint files, NodeHistoryEndpoint history, NodeGitEndpoint git, ILoggerFactory loggers)
    {
        var path = Path.Combine(runDirectory, FileName);
        // Delete the socket of an earlier agent. That agent has ended, because the lock of the data directory allows
        // only one.
        File.Delete(path);
        var app = Build(
            path, loggers, new ContainersEndpoint(machine, replicas), new VolumesEndpoint(machine.Volumes),
            new ImagesEndpoint(machine.Images, machine.Pushes, machine.Commits, machine.Copies, machine.Disk),
            new BuildsEndpoint(builder, machine.Images), new CheckpointsEndpoint(machine.Checkpoints), files, history,
            git);
        await app.StartAsync();
        FileSystem.ChangeMode(path, OwnerOnly);
        return new EngineSocket(app);
    }

    public async ValueTask DisposeAsync()
    {
        using (var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1)))
            await _app.StopAsync(limit.Token);
        await _app.DisposeAsync();
    }

    private static WebApplication Build(string path, ILoggerFactory loggers, params object[] endpoints)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MessageBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.Interceptors.Add<LocalFailures>();
        });
        foreach (var endpoint in endpoints)
            builder.Services.AddSingleton(endpoint.GetType(), endpoint);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            // The mode of the socket is set only after its creation. Until then its directory, which belongs to root,
            // protects it.
            kestrel.ListenUnixSocket(path, listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            // The calls of all remote users share a connection, and a stalled one must not use up its window.
            var http2 = kestrel.Limits.Http2;
            http2.InitialConnectionWindowSize = http2.MaxStreamsPerConnection * http2.InitialStreamWindowSize;
        });
        var app = builder.Build();
        app.MapGrpcService<ContainersEndpoint>();
        app.MapGrpcService<VolumesEndpoint>();
        app.MapGrpcService<CheckpointsEndpoint>();
        app.MapGrpcService<ImagesEndpoint>();
        app.MapGrpcService<BuildsEndpoint>();
        app.MapGrpcService<NodeFilesEndpoint>();
        app.MapGrpcService<NodeHistoryEndpoint>();
        app.MapGrpcService<NodeGitEndpoint>();
        return app;
    }
}
