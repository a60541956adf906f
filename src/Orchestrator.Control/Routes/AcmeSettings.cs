using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Routes;

/// <summary>
/// The settings for ordering certificates. Each failed order keeps its settings. If they have changed since, the order
/// is tried again at once. <paramref name="Binding"/> is the encrypted key that links the ACME account to a customer of
/// the authority (RFC 8555, 7.3.4), or null.
/// </summary>
internal sealed record AcmeSettings(string Directory, string Email, string RootPem, Secret? Binding)
{
    public const string LetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory";

    /// <summary>
    /// Some authorities give their customers a key with an id. Users store this key as the secret
    /// <see cref="BindingName"/>, and its id in the label <see cref="BindingId"/> of this secret.
    /// </summary>
    public const string BindingName = "acme-eab", BindingId = "key-id";

    // Each ordered certificate is stored as a secret. This label of the secret names the authority that issued the
    // certificate.
    private const string OriginLabel = "acme-directory";

    /// <summary>The secret with the variables for lego, and its label with the name of the DNS provider.</summary>
    public const string DnsName = "acme-dns", DnsProvider = "provider";

    public const string DnsMissing =
        "a wildcard certificate needs a proof in DNS; run `orc cluster set acme-dns=PROVIDER:FILE`";

    public Secret? Dns { get; init; }

    public static AcmeSettings Of(ClusterState state)
    {
        var authority = state.Cluster?.Acme ?? new();
        Secret? Find(string name) =>
            state.Secrets.Values.FirstOrDefault(s => s is { Newest: true, Kind: SecretKind.Secret } && s.Name == name);
        var directory = authority.Directory.Length > 0 ? authority.Directory : LetsEncrypt;
        return new(directory, authority.Email, authority.RootPem, Find(BindingName)) { Dns = Find(DnsName) };
    }

    /// <summary>Returns the reason why a certificate of the stack cannot be ordered, or null.</summary>
    public string? ErrorFor(StackSpec stack) => (
        from service in stack.Services
        from route in service.Http
        where Dns is null && route.Ordered && HttpRoutes.IsWildcard(route.Host)
        select $"service {service.Name}: x-orc-http {route.Host}: {DnsMissing}").FirstOrDefault();

    /// <summary>Stores the URL of the authority as a label of the certificate's secret.</summary>
    public void Mark(Secret certificate) => certificate.Labels[OriginLabel] = Directory;

    /// <summary>
    /// Returns the URL of the authority that issued a certificate. Returns null if the first release of Orchestrator
    /// ordered it, because that release did not store the URL.
    /// </summary>
    public static string? OriginOf(Secret certificate) => certificate.Labels.GetValueOrDefault(OriginLabel);
}
