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
        if (HttpRoutes.IsWildcard(put.Host))
            GiveToPreviews(draft);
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
            if ((FindWildcard(draft, service, host) ?? Find(draft, host)) is { } known)
                service.Certificates[host] = known.Version;
    }

    private static void GiveToPreviews(Draft draft)
    {
        foreach (var service in draft.Services.Where(s => !s.Removing && PreviewNames.IsPreview(s.Stack)).ToList())
        {
            var next = service.Clone();
            Give(draft, next);
            if (!next.Equals(service))
                draft.Put(next);
        }
    }

    // Previews come and go, and so would soon reach the authority's limit for their domain.
    private static Secret? FindWildcard(Draft draft, Service service, string host) =>
        PreviewNames.IsPreview(service.Stack) ? Find(draft, HttpRoutes.WildcardOf(host)) : null;

    private static Secret? Find(Draft draft, string host) => draft.Secrets.All.FirstOrDefault(secret =>
        secret is { Newest: true, Kind: SecretKind.Secret } && secret.Name == HttpRoutes.CertificateName(host));
}
