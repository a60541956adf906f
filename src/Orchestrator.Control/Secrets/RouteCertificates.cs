using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Trust;

namespace Orchestrator.Control.Secrets;

/// <summary>Finds certificates of HTTP routes that are invalid or expire soon, before clients get an error.</summary>
internal static class RouteCertificates
{
    private static readonly TimeSpan s_soon = TimeSpan.FromDays(14);

    /// <param name="spec">The spec with the versions of its secrets.</param>
    /// <param name="open">Returns the content of a secret by its version.</param>
    /// <param name="now">The present time.</param>
    /// <returns>Problems that a browser would report, now or soon.</returns>
    /// <exception cref="Grpc.Core.RpcException">A secret does not contain a certificate with its key.</exception>
    public static IReadOnlyList<string> Check(StackSpec spec, Func<string, byte[]> open, DateTimeOffset now)
    {
        var warnings = new List<string>();
        var routes = spec.Services.SelectMany(s => s.Http.Where(r => r.Certificate.Length > 0).Select(r => (Service: s.Name, Route: r)));
        foreach (var group in routes.GroupBy(r => r.Route.CertificateVersion))
        {
            var (service, route) = group.First();
            using var chain = Parse(service, route, open(group.Key));
            var end = new DateTimeOffset(chain.Certificate.NotAfter.ToUniversalTime(), TimeSpan.Zero);
            if (end < now + s_soon)
                warnings.Add($"secret {route.Certificate}: its certificate {(end < now ? "ended" : "ends")} on {end:yyyy-MM-dd}; renew it and apply again");
            foreach (var host in group.Select(r => r.Route.Host).Distinct())
                if (!Fits(chain.Certificate, host))
                    warnings.Add($"secret {route.Certificate}: its certificate is not for {host}, so browsers will refuse it there");
        }
        return warnings;
    }

    /// <summary>A route for all hosts has no name that a certificate could miss.</summary>
    public static bool Fits(X509Certificate2 certificate, string host) =>
        host == "*" || certificate.MatchesHostname(host.Replace("*", "any", StringComparison.Ordinal));

    private static PemChain Parse(string service, HttpRoute route, byte[] content)
    {
        try
        {
            return PemChain.Parse(Encoding.UTF8.GetString(content));
        }
        catch (CryptographicException e)
        {
            throw Refusals.Invalid($"service {service}: x-orc-http {HttpRoutes.Name(route)} has TLS by secret {route.Certificate}, but {e.Message}; "
                + "write certificate and key into it, both in PEM, without a password");
        }
    }
}
