using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Building;
using Orchestrator.Local.UseCases;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Serves BuildKit's protocol on connections that clients have upgraded. It starts with the first of them.
/// </summary>
internal sealed class BuildKitServer(MachineUseCases machine, ImageBuilder builder) : IAsyncDisposable
{
    private const int MessageBytesMost = 16 << 20;

    private readonly SocketListeners _connections = new SocketListeners();
    private readonly BuildJobs _jobs = new BuildJobs(machine, builder);
    private readonly Lock _lock = new Lock();
    private Task<WebApplication>? _app;

    public IEnumerable<ApiRoute> Routes =>
    [
        new ApiRoute("POST /grpc", ServeAsync).Rewording((refusal, _) => DockerException.Failed(refusal.Message)),
        new ApiRoute("POST /session", HoldSessionAsync),
    ];

    public async ValueTask DisposeAsync()
    {
        if (_app is not { IsCompletedSuccessfully: true })
            return;
        await using var app = await _app;
        await app.StopAsync(new CancellationToken(canceled: true));
    }

    private async Task ServeAsync(DockerCall call)
    {
        Task starting;
        lock (_lock)
            starting = _app ??= StartAsync();
        await starting;
        await call.UpgradeToHttp2Async();
        var upgraded = new UpgradedConnection(call.Connection);
        if (_connections.TryAdd(upgraded))
            await upgraded.Ended;
    }

    private async Task HoldSessionAsync(DockerCall call)
    {
        var output = await call.UpgradeToHttp2Async();
        await _jobs.HoldSessionAsync(
            name => call.Request.Headers[name], call.Connection.Input.AsStream(leaveOpen: true), output, call.Left);
    }

    private async Task<WebApplication> StartAsync()
    {
        var host = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        host.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(_connections.EndPoint, listen => listen.Protocols = HttpProtocols.Http2);
            kestrel.Limits.MinResponseDataRate = null;
        });
        host.Services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(_connections)
            .AddSingleton(new ControlService(_jobs, machine, builder)).AddSingleton(new BridgeService(_jobs))
            .AddGrpc(grpc => grpc.MaxReceiveMessageSize = MessageBytesMost);
        var app = host.Build();
        app.MapGrpcService<ControlService>();
        app.MapGrpcService<BridgeService>();
        await app.StartAsync();
        return app;
    }
}
