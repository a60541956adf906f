using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Http.Frames;
using Orchestrator.Http.Messages;
using Orchestrator.Linux;

namespace Orchestrator.Http.Proxy;

/// <summary>Opens connections to replicas.</summary>
internal static class Connecting
{
    private static readonly TimeSpan s_handshake = TimeSpan.FromSeconds(10);

    /// <exception cref="SocketException">The address refuses the connection or does not answer in time.</exception>
    /// <exception cref="AuthenticationException">The TLS handshake has failed.</exception>
    public static async ValueTask<BackendConnection> ConnectAsync(
        IPEndPoint address, TimeSpan within, BackendProtocol protocol)
    {
        var socket = await LoopSocket.ConnectAsync(address, within, KeepAlive);
        if (protocol.IsPlain)
            return new(socket);
        Stream stream = protocol.TlsName is null ? new SocketStream(socket) : await BeginTlsAsync(socket, protocol);
        return new(socket, protocol.IsHttp2 ? new Http2Backend(stream) : stream);
    }

    /// <summary>
    /// Turns on TCP keep-alive. Long requests have no time limit, so they would never end if the other machine failed.
    /// </summary>
    public static void KeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 2);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
    }

    private static async Task<SslStream> BeginTlsAsync(LoopSocket socket, BackendProtocol protocol)
    {
        var stream = new SslStream(new SocketStream(socket));
        try
        {
            await stream.AuthenticateAsClientAsync(TlsOptions(protocol)).WaitAsync(s_handshake);
            return stream;
        }
        catch (Exception e) when (e is TimeoutException || ConnectionEnds.IsEnd(e))
        {
            await stream.DisposeAsync();
            throw new AuthenticationException(e.Message, e);
        }
    }

    private static SslClientAuthenticationOptions TlsOptions(BackendProtocol protocol)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(protocol.Roots ?? []);
        return new SslClientAuthenticationOptions
        {
            TargetHost = protocol.TlsName, CertificateChainPolicy = policy,
            ApplicationProtocols = [protocol.IsHttp2 ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11],
            RemoteCertificateValidationCallback = (_, _, _, errors) =>
                protocol.Roots is null || errors == SslPolicyErrors.None,
        };
    }
}
