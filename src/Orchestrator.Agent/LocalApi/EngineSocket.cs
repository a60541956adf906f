using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.History;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Building;
using Orchestrator.Local.UseCases;
using Orchestrator.Model.Upgrading;
using Orchestrator.Transport;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Serves requests about this machine at RUNDIR/engine.sock. Only the owner of the socket, root, may open
/// it.</summary>
internal static class EngineSocket
{
    public const string FileName = "engine.sock";

    /// <exception cref="IOException">The socket cannot be created.</exception>
    public static Task<GrpcSocket> StartAsync(
        string runDirectory, MachineUseCases machine, ImageBuilder builder, ReplicaList replicas,
        NodeFilesEndpoint files, NodeHistoryEndpoint history, NodeGitEndpoint git, ILoggerFactory loggers)
    {
        var path = Path.Combine(runDirectory, FileName);
        var builds = new BuildsEndpoint(builder, machine.Images, machine.IsInner);
        var app = Build(
            path, loggers, new ContainersEndpoint(machine, replicas), new VolumesEndpoint(machine.Volumes),
            new ImagesEndpoint(machine.Images, machine.Pushes, machine.Commits, machine.Copies, machine.Disk),
            builds, new CheckpointsEndpoint(machine.Checkpoints), new DryRunsEndpoint(machine, builds),
            files, history, git);
        return GrpcSocket.StartAsync(app);
    }

    private static WebApplication Build(string path, ILoggerFactory loggers, params object[] endpoints)
    {
        var builder = GrpcSocket.Prepare(path, user: null, loggers, calls => calls.Add<LocalFailures>());
        foreach (var endpoint in endpoints)
            builder.Services.AddSingleton(endpoint.GetType(), endpoint);
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MinRequestBodyDataRate = null;
            kestrel.Limits.MinResponseDataRate = null;
            // The calls of all remote users share a connection, and a stalled one must not use up its window.
            var http2 = kestrel.Limits.Http2;
            http2.InitialConnectionWindowSize = http2.MaxStreamsPerConnection * http2.InitialStreamWindowSize;
        });
        var app = builder.Build();
        app.Use(CheckReleaseAsync);
        app.MapGrpcService<ContainersEndpoint>();
        app.MapGrpcService<VolumesEndpoint>();
        app.MapGrpcService<CheckpointsEndpoint>();
        app.MapGrpcService<ImagesEndpoint>();
        app.MapGrpcService<BuildsEndpoint>();
        app.MapGrpcService<DryRunsEndpoint>();
        app.MapGrpcService<NodeFilesEndpoint>();
        app.MapGrpcService<NodeHistoryEndpoint>();
        app.MapGrpcService<NodeGitEndpoint>();
        return app;
    }

    private static Task CheckReleaseAsync(HttpContext context, RequestDelegate next)
    {
        context.Response.Headers[ReleaseHeader.Name] = ReleaseWindow.Own;
        if (ReleaseWindow.RefuseCaller(ReleaseHeader.Read(name => context.Request.Headers[name])) is not { } refusal)
            return next(context);
        context.Response.ContentType = "application/grpc";
        context.Response.Headers.GrpcStatus = $"{StatusCode.FailedPrecondition:D}";
        context.Response.Headers.GrpcMessage = Uri.EscapeDataString(refusal);
        return Task.CompletedTask;
    }
}
