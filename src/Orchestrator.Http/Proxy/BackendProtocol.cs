using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Http.Proxy;

/// <summary>The way to speak to a replica. The default is HTTP/1.1 without TLS.</summary>
/// <param name="TlsName">The name for the TLS handshake; null without TLS.</param>
/// <param name="Roots">The authorities of the replica's certificate; null if it is not checked.</param>
internal readonly record struct BackendProtocol(
    bool IsHttp2, string? TlsName = null, X509Certificate2Collection? Roots = null)
{
    public bool IsPlain => !IsHttp2 && TlsName is null;
}
