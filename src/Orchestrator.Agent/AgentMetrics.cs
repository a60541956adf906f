using System.Net.Sockets;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Transport;

namespace Orchestrator.Agent;

/// <summary>Serves the metrics of this node to Prometheus.</summary>
internal sealed class AgentMetrics : IAsyncDisposable
{
    private readonly WebApplication? _server;

    /// <param name="address">The address to listen on, as HOST:PORT. It has no TLS, because scrapers have no client
    /// certificate. With null, no metrics are served.</param>
    /// <param name="text">Returns the metrics in Prometheus' text format.</param>
    /// <param name="logger">Receives the reason if the metrics cannot be served.</param>
    /// <exception cref="JoinException">The address is invalid.</exception>
    public AgentMetrics(string? address, Func<Task<ByteString>> text, ILogger logger)
    {
        if (address is null)
            return;
        if (address.LastIndexOf(':') is not (> 0 and var colon) || !int.TryParse(address.AsSpan(colon + 1), out var port) || port is < 1 or > 65535)
            throw new JoinException($"--metrics {address}: expected HOST:PORT, such as 127.0.0.1:9465", isFinal: true);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls($"http://{address}");
        _server = builder.Build();
        _server.Run(async context =>
        {
            if (!context.Request.Path.StartsWithSegments("/metrics", StringComparison.Ordinal))
            {
                context.Response.StatusCode = StatusCodes.Status404NotFound;
                return;
            }
            context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
            await context.Response.Body.WriteAsync((await text()).Memory, context.RequestAborted);
        });
        StartAsync(_server, address, logger).Detach();
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
    }

    // Log a failure and do not throw, because the agent must manage its containers even without a metrics server.
    private static async Task StartAsync(WebApplication server, string address, ILogger logger)
    {
        try
        {
            await server.StartAsync();
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or SocketException)
        {
            logger.LogError("--metrics {Address}: {Message}", address, e.Message);
        }
    }
}
