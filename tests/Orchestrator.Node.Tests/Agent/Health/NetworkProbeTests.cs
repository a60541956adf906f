using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Health;

/// <summary>Tests probes over the network with a real server.</summary>
public sealed class NetworkProbeTests
{
    [Fact]
    public async Task Over_http_the_status_decides()
    {
        await using var server = await ServeAsync(HttpProtocols.Http1, c =>
        {
            c.Response.StatusCode = c.Request.Path == "/ready" && c.Request.Query["full"] == "1" && c.Request.Headers["X-Who"] == "orc" ? 204 : 503;
            return Task.CompletedTask;
        });
        var port = Port(server);
        Assert.Equal((true, "HTTP 204"), await AskAsync(new() { Http = new() { Port = port, Path = "/ready?full=1", Headers = { ["X-Who"] = "orc" } } }));
        Assert.Equal((false, "HTTP 503"), await AskAsync(new() { Http = new() { Port = port } }));
        Assert.Equal((true, "HTTP 503"), await AskAsync(new() { Http = new() { Port = port, Status = { 503 } } }));
        Assert.Equal((true, ""), await AskAsync(new() { Tcp = port }));
    }

    [Theory]
    [InlineData("shop", true, "gRPC SERVING")]
    [InlineData("", false, "gRPC NOT_SERVING")]
    [InlineData("other", false, "gRPC NOT_FOUND")]
    public async Task Over_grpc_the_health_service_decides(string service, bool passed, string output)
    {
        await using var server = await ServeAsync(HttpProtocols.Http2, AnswerGrpcAsync);
        Assert.Equal((passed, output), await AskAsync(new() { Grpc = new() { Port = Port(server), Service = service } }));
    }

    [Fact]
    public async Task Nobody_there_is_an_answer_too()
    {
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var port = ((IPEndPoint)taken.LocalEndPoint!).Port;
        Assert.Equal((false, $"TCP port {port}: connection refused"), await AskAsync(new() { Tcp = port }));
        Assert.Equal((false, $"HTTP port {port}: connection refused"), await AskAsync(new() { Http = new() { Port = port } }));
        Assert.Equal((false, $"gRPC port {port}: connection refused"), await AskAsync(new() { Grpc = new() { Port = port } }));
    }

    private static async Task<(bool, string)> AskAsync(Probe probe)
    {
        using var asking = new NetworkProbe(probe, new ProbeTarget(IPAddress.Loopback));
        return await asking.AskAsync(TestContext.Current.CancellationToken);
    }

    private static async Task<WebApplication> ServeAsync(HttpProtocols protocols, RequestDelegate answer)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = protocols));
        var app = builder.Build();
        app.Run(answer);
        await app.StartAsync(TestContext.Current.CancellationToken);
        return app;
    }

    private static int Port(WebApplication server) => new Uri(server.Urls.Single()).Port;

    // The server reports the service "shop" as healthy and itself as a whole as unhealthy. It knows no other names.
    private static async Task AnswerGrpcAsync(HttpContext context)
    {
        Assert.Equal("/grpc.health.v1.Health/Check", context.Request.Path);
        var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        var service = body.Length > 5 ? ByteString.CopyFrom(body.ToArray().AsSpan(7)).ToStringUtf8() : "";
        context.Response.ContentType = "application/grpc";
        context.Response.DeclareTrailer("grpc-status");
        if (service != "other")
            await context.Response.Body.WriteAsync(new byte[] { 0, 0, 0, 0, 2, 8, (byte)(service == "shop" ? 1 : 2) });
        context.Response.AppendTrailer("grpc-status", service == "other" ? "5" : "0");
    }
}
