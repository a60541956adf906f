using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Routes;

namespace Orchestrator.Tests.Control.Routes;

/// <summary>
/// Adds renewal information (RFC 9773) to Pebble, because Debian's version lacks it. Its own directory leads to both.
/// </summary>
internal sealed class RenewingAuthority : IAsyncDisposable
{
    private readonly WebApplication _server;

    private RenewingAuthority(WebApplication server) => _server = server;

    /// <summary>The URL of the ACME directory.</summary>
    public string Address => $"{_server.Urls.Single()}/dir";

    /// <summary>The ids of certificates in requests for renewal information.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    /// <param name="renewal">The time until certificates must be renewed.</param>
    public static async Task<RenewingAuthority> StartAsync(Pebble pebble, TimeSpan renewal)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var app = builder.Build();
        var authority = new RenewingAuthority(app);
        app.Run(async context =>
        {
            var path = context.Request.Path.Value!;
            var answer = path == "/dir" ? await authority.DirectoryAsync(pebble)
                : authority.Renewal(path.Split('/')[^1], DateTimeOffset.UtcNow + renewal);
            await context.Response.WriteAsync(answer.ToJsonString());
        });
        await app.StartAsync(ServerGroup.Deadline);
        return authority;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task<JsonNode> DirectoryAsync(Pebble pebble)
    {
        using var http = CertificateOrders.Client(pebble.RootPem);
        var directory = JsonNode.Parse(await http.GetStringAsync(new Uri(pebble.Address)))!;
        directory["renewalInfo"] = $"{_server.Urls.Single()}/renewal";
        return directory;
    }

    private JsonObject Renewal(string certificate, DateTimeOffset at)
    {
        Asked.Enqueue(certificate);
        var window = new JsonObject { ["start"] = at.ToString("O"), ["end"] = at.AddMinutes(1).ToString("O") };
        return new JsonObject { ["suggestedWindow"] = window };
    }
}
