using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Access;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Nodes;
using Orchestrator.Control.ProjectFiles;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Roles;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Control.Upgrading;
using Orchestrator.Transport;
using Yarp.ReverseProxy.Forwarder;

namespace Orchestrator.Control.Hosting;

/// <summary>Builds the web server of the API with the given endpoints.</summary>
internal static class ApiHost
{
    private const int MessageBytesMax = 16 << 20;

    public static WebApplication Build(
        IPEndPoint address, Identity identity, ReplicatedStore store, Authorization authorization, RefusalLog refusals,
        ILoggerFactory loggers, params object[] endpoints)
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
        foreach (var endpoint in endpoints)
            builder.Services.AddSingleton(endpoint.GetType(), endpoint);
        builder.Services.AddSingleton<IServiceMethodProvider<MethodBinder>>(endpoints.OfType<MethodBinder>().Single());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => new ApiListener(identity, refusals).Configure(kestrel, address));
        var app = builder.Build();
        Route(app, identity, store, authorization, loggers);
        return app;
    }

    private static void Route(
        WebApplication app, Identity identity, ReplicatedStore store, Authorization authorization,
        ILoggerFactory loggers)
    {
        var clients = new ServerClients(identity);
        app.Lifetime.ApplicationStopped.Register(clients.Dispose);
        var forwarder = app.Services.GetRequiredService<IHttpForwarder>();
        app.Use(ProtocolCheck.InvokeAsync);
        app.Use(authorization.InvokeAsync);
        app.Use(new LeaderForwarding(store, clients, forwarder, loggers.CreateLogger("forwarding")).InvokeAsync);
        app.Use(app.Services.GetRequiredService<LoginCheck>().InvokeAsync);
        app.MapGrpcService<MethodBinder>();
        app.MapGrpcService<AccessEndpoint>();
        app.MapGrpcService<DispatcherEndpoint>();
        app.MapGrpcService<RegistryEndpoint>();
        app.MapGrpcService<SharingEndpoint>();
        app.MapGrpcService<JoiningEndpoint>();
        app.MapGrpcService<MembershipEndpoint>();
        app.MapGrpcService<UpgradesEndpoint>();
        app.MapGrpcService<ReleasesEndpoint>();
        app.MapGrpcService<UploadsEndpoint>();
        RelayedServices.Map(app);
    }
}
