using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Roles;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Transport;
using Yarp.ReverseProxy.Forwarder;

namespace Orchestrator.Control.Hosting;

/// <summary>Builds the web server of the API with the given methods.</summary>
internal static class ApiHost
{
    private const int MessageBytesMax = 16 << 20;

    public static WebApplication Build(
        IPEndPoint address, Identity identity, ReplicatedStore store, Authorization authorization, RefusalLog refusals,
        ILoggerFactory loggers, ApiHandlers handlers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.Services.AddRoutingCore();
        builder.Services.AddHttpForwarder();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = MessageBytesMax;
            grpc.MaxSendMessageSize = null;
            grpc.Interceptors.Add<FailureInterceptor>();
            grpc.Interceptors.Add<CallGuard>();
        });
        builder.Services.AddSingleton(handlers.Methods).AddSingleton(handlers.Logins).AddSingleton(handlers.Guard);
        builder.Services.AddSingleton<IServiceMethodProvider<MethodBinder>>(handlers.Methods);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(
            kestrel => new ApiListener(identity, refusals).Configure(kestrel, address));
        var app = builder.Build();
        Route(app, identity, store, authorization, loggers);
        return app;
    }

    private static void Route(
        WebApplication app, Identity identity, ReplicatedStore store, Authorization authorization,
        ILoggerFactory loggers)
    {
        var clients = new ServerClients(identity);
        var calls = new ForwardedCalls(
            () => LeaderForwarding.LeaderAddressOf(store), clients.Forget, TimeProvider.System);
        app.Lifetime.ApplicationStopped.Register(clients.Dispose);
        app.Lifetime.ApplicationStopped.Register(calls.Dispose);
        var forwarder = app.Services.GetRequiredService<IHttpForwarder>();
        app.Use(ProtocolCheck.InvokeAsync);
        app.Use((context, next) => Drills.MarkAsync(store, context, next));
        app.Use(authorization.InvokeAsync);
        app.Use(new LeaderForwarding(store, clients, calls, forwarder, loggers.CreateLogger("forwarding")).InvokeAsync);
        app.Use(app.Services.GetRequiredService<LoginCheck>().InvokeAsync);
        app.Use(ArrivingBytes.WatchAsync);
        app.MapGrpcService<MethodBinder>();
    }
}
