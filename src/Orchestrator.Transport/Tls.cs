using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Execution;

namespace Orchestrator.Transport;

/// <summary>
/// The TLS options for clients and servers. All connections use version 1.3, trust only the cluster's CA, and check the
/// role of the other side.
/// </summary>
public static class Tls
{
    // TCP repeats a lost SYN twice within the first limit. A new attempt is then quicker than its growing pauses.
    private static readonly TimeSpan s_connecting = TimeSpan.FromSeconds(5), s_handshake = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Options for a client. <paramref name="mine"/> is null for a machine that joins, because it has no certificate
    /// yet.
    /// </summary>
    public static SslClientAuthenticationOptions ClientOptions(Credentials? mine, Func<X509Certificate2, bool> accept) => new()
    {
        TargetHost = "orchestrator",
        EnabledSslProtocols = SslProtocols.Tls13,
        ApplicationProtocols = [SslApplicationProtocol.Http2],
        CertificateChainPolicy = WithoutDownloads(),
        ClientCertificates = mine is null ? null : [mine.ClientCertificate],
        LocalCertificateSelectionCallback = mine is null ? null : (_, _, _, _, _) => mine.ClientCertificate,
        RemoteCertificateValidationCallback = (_, peer, _, _) => peer is X509Certificate2 certificate && accept(certificate),
    };

    /// <summary>
    /// Options for a server. Every client is asked for a certificate, and <paramref name="accept"/> decides about it.
    /// Its argument is null if the client has none.
    /// </summary>
    public static SslServerAuthenticationOptions ServerOptions(SslStreamCertificateContext mine, Func<X509Certificate2?, bool> accept) => new()
    {
        ServerCertificateContext = mine,
        EnabledSslProtocols = SslProtocols.Tls13,
        ClientCertificateRequired = true,
        CertificateChainPolicy = WithoutDownloads(),
        // Resumed TLS sessions are disabled, because they skip the check of the client's certificate.
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, peer, _, _) => accept(peer as X509Certificate2),
    };

    /// <summary>Options for a client that accepts only servers of this cluster.</summary>
    public static SslClientAuthenticationOptions ToServer(Credentials mine) => ToServer(mine.Trusted, mine);

    public static SslClientAuthenticationOptions ToServer(TrustedAuthorities trusted, Credentials? mine = null) =>
        ClientOptions(mine, peer => PeerVerification.Refusal(peer, trusted, Role.Server) is { } refusal
            ? throw new PeerRefusedException($"it shows {refusal}") : true);

    /// <summary>Connects to a server within the usual limits.</summary>
    /// <exception cref="IOException">No server answers, or its certificate is wrong.</exception>
    public static Task<Stream> ConnectAsync(
        string address, SslClientAuthenticationOptions options, CancellationToken cancellation) =>
        ConnectAsync(address, options, s_connecting, cancellation, s_handshake);

    /// <summary>
    /// Connects to a server within <paramref name="timeout"/>, including the TLS handshake. A server that accepts the
    /// connection is running, but may be slow. If <paramref name="busy"/> is set, it gets that time for the handshake.
    /// </summary>
    /// <exception cref="IOException">No server answers, or its certificate is wrong. The message names the reason and
    /// the address.</exception>
    public static async Task<Stream> ConnectAsync(
        string address, SslClientAuthenticationOptions options, TimeSpan timeout, CancellationToken cancellation, TimeSpan? busy = null)
    {
        using var limit = new TimeLimit(timeout, cancellation);
        Socket? socket = null;
        try
        {
            socket = await ServerAddress.ConnectAsync(address, limit.Token);
            if (busy is { } longer)
                limit.Restart(longer);
            return await HandshakeAsync(socket, options, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException(socket is null || busy is null
                ? $"{address}: no answer within {timeout.TotalSeconds:0.#} s"
                : $"{address}: it accepts connections, but did not answer for {busy.Value.TotalSeconds:0.#} s");
        }
        // The message of .NET says only that the callback refused the certificate, so a clearer one is used.
        catch (AuthenticationException e) when (e is { InnerException: null } and not PeerRefusedException)
        {
            throw new IOException($"{address}: its certificate is not that of a server of this cluster", e);
        }
        catch (Exception e) when (e is SocketException or AuthenticationException)
        {
            throw new IOException($"{address}: {e.Message}", e);
        }
    }

    /// <summary>.NET builds a chain before it asks a callback, which alone decides. Without this policy, it would read
    /// the machine's CAs, and fetch any address that a stranger's certificate names for its issuer.</summary>
    public static X509ChainPolicy WithoutDownloads() => new()
    {
        DisableCertificateDownloads = true,
        RevocationMode = X509RevocationMode.NoCheck,
        TrustMode = X509ChainTrustMode.CustomRootTrust,
    };

    private static async Task<Stream> HandshakeAsync(Socket socket, SslClientAuthenticationOptions options, CancellationToken cancellation)
    {
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        try
        {
            await stream.AuthenticateAsClientAsync(options, cancellation);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    private sealed class PeerRefusedException(string message) : AuthenticationException(message);
}
