using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Control.Store.Members;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>
/// The options for mutual TLS between servers. They are created only once, so each handshake must read the present
/// certificate, which may have been renewed.
/// </summary>
internal static class RaftTls
{
    public static StoreTls Of(Identity identity, RefusalLog refusals, RevocationCheck revocations)
    {
        bool IsServer(X509Certificate? peer)
        {
            var refusal = PeerCheck.Refusal(peer as X509Certificate2, identity.Current, Role.Server)
                ?? revocations.RefusalOf(peer as X509Certificate2);
            if (refusal is not null)
                refusals.Report(null, $"Raft: {refusal}");
            return refusal is null;
        }
        return new StoreTls(
            new SslServerAuthenticationOptions
            {
                ServerCertificateSelectionCallback = (_, _) => identity.Current.Certificate,
                EnabledSslProtocols = SslProtocols.Tls13,
                ClientCertificateRequired = true,
                AllowTlsResume = false,
                CertificateChainPolicy = Tls.WithoutDownloads(),
                RemoteCertificateValidationCallback = (_, peer, _, _) => IsServer(peer),
            },
            new SslClientAuthenticationOptions
            {
                TargetHost = "orchestrator",
                EnabledSslProtocols = SslProtocols.Tls13,
                AllowTlsResume = false,
                CertificateChainPolicy = Tls.WithoutDownloads(),
                LocalCertificateSelectionCallback = (_, _, _, _, _) => identity.Current.Certificate,
                RemoteCertificateValidationCallback = (_, peer, _, _) => IsServer(peer),
            },
            peer => refusals.Report(peer,
                "a connection to the port for servers was refused, because the other side did not show the certificate "
                + "of a server of this cluster"),
            peer => revocations.RefusalOf(peer as X509Certificate2) is null);
    }
}
