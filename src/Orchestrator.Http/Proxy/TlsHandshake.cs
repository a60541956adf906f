using System.Globalization;
using System.Net.Security;
using System.Security.Authentication;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Does the TLS handshake with a client. <paramref name="choose"/> returns the certificate for the requested host name,
/// or null if there is none.
/// </summary>
internal sealed class TlsHandshake(
    Func<string, CancellationToken, ValueTask<SslStreamCertificateContext?>> choose, RequestRecords records)
{
    // A TLS record (RFC 8446) with the fatal alert "unrecognized_name". Clients get it if there is no certificate for
    // the host name.
    private static readonly byte[] s_unknownName = [21, 3, 3, 0, 2, 2, 112];

    // Converts international host names. .NET reports them in Unicode, but routes have them in the ASCII form of DNS.
    private static readonly IdnMapping s_names = new() { AllowUnassigned = true };

    /// <summary>Does the handshake. Afterwards the client's stream is the decrypted one.</summary>
    /// <returns>False if the handshake failed.</returns>
    public async Task<bool> TryAsync(Client client)
    {
        var stream = new SslStream(client.Raw, leaveInnerStreamOpen: true);
        var unknown = (string?)null;
        try
        {
            await stream.AuthenticateAsServerAsync(
                async (_, hello, _, cancellation) =>
                {
                    var name = ToAscii(hello.ServerName);
                    var certificate = await choose(name, cancellation);
                    unknown = certificate is null ? name : null;
                    return Options(certificate
                        ?? throw new AuthenticationException("there is no certificate for the name"));
                },
                null);
            client.Stream = stream;
            return true;
        }
        catch (Exception e) when (unknown is not null && ConnectionEnds.IsEnd(e))
        {
            await client.Raw.WriteAsync(s_unknownName);
            records.Note(new RequestNote
            {
                Client = client.Address, Line = "-"u8, Host = unknown, Status = 421,
            });
            return false;
        }
    }

    /// <summary>
    /// Converts a host name to the ASCII form of DNS. Text that is not a host name is returned unchanged.
    /// </summary>
    public static string ToAscii(string name)
    {
        if (System.Text.Ascii.IsValid(name))
            return name;
        try
        {
            return s_names.GetAscii(name);
        }
        catch (ArgumentException)
        {
            return name;
        }
    }

    private static SslServerAuthenticationOptions Options(SslStreamCertificateContext certificate) => new()
    {
        ServerCertificateContext = certificate,
        ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        AllowRenegotiation = false,
    };
}
