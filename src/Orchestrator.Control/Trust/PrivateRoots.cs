using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model.Trust;

namespace Orchestrator.Control.Trust;

internal static class PrivateRoots
{
    /// <summary>Returns a policy that trusts only these CAs. Without any, it returns null for those of the machine.
    /// </summary>
    public static X509ChainPolicy? PolicyOf(string pem)
    {
        var policy = pem.Length == 0 ? null : new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        };
        policy?.CustomTrustStore.AddRange(PemChain.ParseAll(pem));
        return policy;
    }
}
