using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Transport;

/// <summary>
/// The CAs of a cluster that a program trusts. There are two during a rotation, and otherwise one. The first has signed
/// the certificates of the servers, because the first release reads only that one.
/// </summary>
/// <param name="all">The certificates of the CAs.</param>
/// <param name="step">The step of the rotation at which the list was made.</param>
public sealed class TrustedAuthorities(IReadOnlyList<X509Certificate2> all, int step = 0)
{
    // Readers of PEM skip text before a certificate. So the step can be in the same file, and both change together.
    private const string StepLabel = "step: ";

    public IReadOnlyList<X509Certificate2> All => all;

    public int Step => step;

    /// <exception cref="CryptographicException">The text contains no certificate.</exception>
    public static TrustedAuthorities Parse(string pem)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(pem);
        return certificates.Count > 0 ? new([.. certificates], StepIn(pem))
            : throw new CryptographicException("the certificate of the cluster's CA is missing, or is not in PEM");
    }

    public static string ToPem(IEnumerable<string> certificates, int step) =>
        (step == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{StepLabel}{step}\n"))
        + string.Join('\n', certificates);

    public string ToPem() => ToPem(all.Select(a => a.ExportCertificatePem()), step);

    /// <summary>
    /// True if the certificate names one of these CAs as its issuer. The signature is not checked, so use this only for
    /// open connections, whose handshake has checked it.
    /// </summary>
    public bool HasIssuerOf(X509Certificate2 certificate) => all.Any(a => a.Subject == certificate.Issuer);

    private static int StepIn(string pem) =>
        pem.StartsWith(StepLabel, StringComparison.Ordinal) && int.TryParse(
            pem.Split('\n', 2)[0].AsSpan(StepLabel.Length), CultureInfo.InvariantCulture, out var step) ? step : 0;
}
