using System.Net;
using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Http;
using Orchestrator.Http.Proxy;
using Orchestrator.Http.Serving;
using Orchestrator.Model;
using Prometheus;

namespace Orchestrator.Bench.Http;

/// <summary>Serves HTTP routes as a node does, but without an agent. All hosts lead to one backend, and all except
/// "plain.test" and "options.test" have TLS.</summary>
internal static class RouteHost
{
    // scripts/bench-http.sh gives Traefik the same options.
    private static RouteOptions Options => new()
    {
        RequestHeaders = { ["X-Tenant"] = "shop" }, ResponseHeaders = { ["X-Frame-Options"] = "DENY" },
        BasicAuth = new() { Users = new() { Name = "users", Version = "users" } },
        RateLimit = new() { Requests = 1_000_000, PerMs = 1000, Burst = 1_000_000 },
    };

    /// <summary>Serves the routes until the process receives SIGTERM.</summary>
    public static async Task<int> RunAsync(int port, int tlsPort, IPEndPoint backend, string certificate, string log)
    {
        var pem = await File.ReadAllBytesAsync(certificate);
        var users = await File.ReadAllBytesAsync(Path.Combine(Path.GetDirectoryName(certificate)!, "users"));
        await using var accessLog = new AccessLog(log, NullLogger.Instance);
        await using var ingress = new HttpIngress(
            new RequestRecords(accessLog, Metrics.WithCustomRegistry(Metrics.NewCustomRegistry())),
            new CertificateStore(
                (version, _) => Task.FromResult<byte[]?>(version == "users" ? users : pem), _ => { },
                NullLogger.Instance),
            (_, _) => Task.FromResult<string?>(null), NullLoggerFactory.Instance, port, tlsPort);
        var service = new ServiceEndpoint
        {
            ServiceId = "web",
            Http =
            {
                new HttpRoute { Host = "plain.test", Path = "/", Port = backend.Port },
                new HttpRoute { Host = "options.test", Path = "/", Port = backend.Port, Options = Options },
                new HttpRoute
                {
                    Host = "*", Path = "/", Port = backend.Port, Certificate = "tls", CertificateVersion = "1",
                },
            },
            Networks =
            {
                new EndpointNetwork
                {
                    NetworkId = "net", Backends = { new Backend { Address = backend.Address.ToString() } },
                },
            },
        };
        ingress.Update([service], ["net"], []);
        var end = new TaskCompletionSource();
        using var signal = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            end.TrySetResult();
        });
        await end.Task;
        return 0;
    }
}
