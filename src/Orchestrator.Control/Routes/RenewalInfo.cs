using System.Security.Cryptography.X509Certificates;

namespace Orchestrator.Control.Routes;

/// <summary>
/// The period in which an authority wants a certificate to be renewed (RFC 9773). After <paramref name="AskAgain"/>,
/// the authority must be asked again.
/// </summary>
internal sealed record RenewalInfo(DateTimeOffset Start, DateTimeOffset End, TimeSpan AskAgain)
{
    /// <summary>
    /// Returns the authority's id for a certificate, which consists of its issuer's key id and its serial number.
    /// Returns null if the certificate does not have the key id.
    /// </summary>
    public static string? IdOf(X509Certificate2 certificate)
    {
        var issuer = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>()
            .FirstOrDefault()?.KeyIdentifier;
        // The authority expects the serial number as in the certificate's DER encoding. It has no leading zeros, except
        // for one before a first byte of 128 or more.
        var serial = certificate.SerialNumberBytes.Span.TrimStart((byte)0).ToArray();
        if (issuer is null || serial.Length == 0)
            return null;
        byte[] written = serial[0] < 0x80 ? serial : [0, .. serial];
        return $"{AcmeAccount.Encode(issuer.Value.ToArray())}.{AcmeAccount.Encode(written)}";
    }

    /// <summary>
    /// Returns the time at which to renew one certificate. Each certificate has another time between start and end, so
    /// that they are not all renewed at once.
    /// </summary>
    /// <param name="version">The version of the certificate's secret. Its first hexadecimal digits determine the time
    /// between start and end.</param>
    public DateTimeOffset TimeFor(string version) =>
        Start + ((End - Start) * (Convert.ToUInt32(version[..8], 16) / (double)uint.MaxValue));
}
