using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Linux;

namespace Orchestrator.Cli;

/// <summary>Makes the first connection faster. .NET gets an empty list of certificate authorities, because loading this
/// machine's list takes long.</summary>
[SupportedOSPlatform("linux")]
internal static class SystemCertificates
{
    private const string None = "/dev/null";

    // Distributions keep the list under different names.
    private static readonly string[] s_lists =
    [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ];

    private static volatile bool s_isLeftOut;

    /// <summary>Makes .NET load an empty list of trusted certificate authorities before the first connection. Loading
    /// the machine's list is slow, and commands need only the cluster's own authority.</summary>
    /// <param name="load">Returns any certificate, which is only used to make .NET load the list. Only this function
    /// may start threads, because adding a variable is not safe beside them.</param>
    public static void LeaveOut(Func<X509Certificate2> load) => NativeEnvironment.With(
        new Dictionary<string, string>(StringComparer.Ordinal) { ["SSL_CERT_FILE"] = None, ["SSL_CERT_DIR"] = None },
        () =>
        {
            var any = load();
            // .NET loads the list of trusted authorities only once, when it builds the first certificate chain. So
            // build a chain now, while the environment variables lead to an empty list.
            using var chain = new X509Chain();
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            chain.ChainPolicy.DisableCertificateDownloads = true;
            chain.Build(any);
            s_isLeftOut = true;
        });

    /// <summary>Returns the machine's authorities for a call to another server. Null means that .NET has them.
    /// </summary>
    public static X509ChainPolicy? ReadPolicy()
    {
        if (!s_isLeftOut)
            return null;
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
        };
        var list = Environment.GetEnvironmentVariable("SSL_CERT_FILE") ?? Array.Find(s_lists, File.Exists);
        var directories = Environment.GetEnvironmentVariable("SSL_CERT_DIR") ?? "/etc/ssl/certs";
        var files = directories.Split(':').Where(Directory.Exists).SelectMany(Directory.GetFiles);
        foreach (var file in files.Append(list).OfType<string>().Distinct())
            Import(policy.CustomTrustStore, file);
        return policy;
    }

    private static void Import(X509Certificate2Collection authorities, string file)
    {
        try
        {
            authorities.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // OpenSSL skips such a file, too.
        }
    }
}
