using Orchestrator.Model.Secrets;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Routes;

/// <summary>Certificates that the cluster orders from an authority for the hosts of HTTP routes. They belong to the
/// cluster and outlive the stack, because authorities issue only a few certificates for one name in a week.</summary>
internal static class OrderedCertificates
{
    public static Refusal? Put(Draft draft, PutCertificate put)
    {
        if (SecretChanges.Put(draft, new PutSecret { Secret = put.Secret, Replace = true }) is { } refusal)
            return refusal;
        foreach (var service in draft.Services.Where(s => !s.Removing && HttpRoutes.OrderedHosts(s).Contains(put.Host)).ToList())
        {
            var next = service.Clone();
            next.Certificates[put.Host] = put.Secret.Version;
            draft.Put(next);
        }
        return null;
    }

    /// <summary>Gives a new or changed service the certificates that the cluster already has for the hosts of its
    /// routes.</summary>
    public static void Give(Draft draft, Service service)
    {
        var hosts = HttpRoutes.OrderedHosts(service);
        if (hosts.Count + service.Certificates.Count == 0)
            return;
        service.Certificates.Clear();
        foreach (var host in hosts)
            if (draft.Secrets.All.FirstOrDefault(s => s is { Newest: true, Kind: SecretKind.Secret } && s.Name == HttpRoutes.CertificateName(host)) is { } known)
                service.Certificates[host] = known.Version;
    }
}
