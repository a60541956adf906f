using System.Runtime.Versioning;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Linux;

namespace Orchestrator.Cli;

/// <summary>Makes the first connection faster. .NET gets an empty list of certificate authorities, because loading this
/// machine's list takes long.</summary>
[SupportedOSPlatform("linux")]
internal static class SystemCertificates
{
    private const string None = "/dev/null";

    /// <summary>Makes .NET load an empty list of trusted certificate authorities before the first connection. Loading
    /// the machine's list is slow, and commands need only the cluster's own authority.</summary>
    /// <param name="any">Any certificate. It is only used to make .NET load the list.</param>
    public static void LeaveOut(X509Certificate2 any) => NativeEnvironment.With(
        new Dictionary<string, string>(StringComparer.Ordinal) { ["SSL_CERT_FILE"] = None, ["SSL_CERT_DIR"] = None },
        () =>
        {
            // .NET loads the list of trusted authorities only once, when it builds the first certificate chain. So
            // build a chain now, while the environment variables lead to an empty list.
            using var chain = new X509Chain();
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            chain.ChainPolicy.DisableCertificateDownloads = true;
            chain.Build(any);
        });
}
