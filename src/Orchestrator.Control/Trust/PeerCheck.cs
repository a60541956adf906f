using System.Security.Cryptography.X509Certificates;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>
/// Checks the certificate of another machine. Returns the reason for a refusal, which callers log, or null.
/// </summary>
internal static class PeerCheck
{
    public static string? Refusal(X509Certificate2? peer, Credentials mine, Role? needed = null) =>
        PeerVerification.Refusal(peer, mine.Trusted, needed);
}
