using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Routes;

/// <summary>The method and the loop for the certificates of HTTP routes.</summary>
internal static class RouteMethods
{
    public static void Bind(MethodBinder api, ServerParts parts) => api.Read<Nothing, ListCertificatesResponse>(
        "Alerting/ListCertificates",
        (seen, _) => new ListCertificatesResponse { Certificates = { StatusOf(parts, seen) } });

    public static void Lead(LeaderWork work)
    {
        var logger = work.Settings.Loggers.CreateLogger("certificates");
        var orders =
            new CertificateOrders(work.Store, work.Proposals, work.Sessions, work.Key, work.Settings.Time, logger);
        work.AddLoopUnlessDrill("certificates of routes", work.Keep(orders).RunAsync);
    }

    /// <summary>Returns nothing if this server is not the leader.</summary>
    public static IEnumerable<RouteCertificate> List(ServerParts parts) =>
        parts.Leader.Current?.Get<CertificateOrders>().List(parts.Store.State) ?? [];

    private static IEnumerable<CertificateStatus> StatusOf(ServerParts parts, ClusterState seen) =>
        from found in List(parts)
        where seen.Services.ContainsKey(found.Service)
        select new CertificateStatus
        {
            Service = found.Service, Host = found.Host, Secret = found.Secret, Failure = found.Failure ?? "",
            ExpiresMs = found.Life?.End.ToUnixTimeMilliseconds() ?? 0,
        };
}
