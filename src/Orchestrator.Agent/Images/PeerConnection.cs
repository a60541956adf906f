using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Chunks;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Agent.Images;

/// <summary>Requests one blob from another node.</summary>
internal sealed class PeerConnection(BlobPeer peer, Descriptor blob) : IDisposable
{
    private const int KeepAliveSeconds = 2, KeepAliveMost = 3, UserTimeoutOption = 18, UnansweredMs = 8000;

    private static readonly TimeSpan s_connecting = TimeSpan.FromSeconds(5);

    private readonly HttpClient _client = Connect(peer);

    /// <summary>Requests a part of the blob.</summary>
    /// <param name="from">The first byte. 0: the whole blob may be sent.</param>
    /// <param name="end">The end of the part; null: the end of the blob.</param>
    /// <param name="stop">Ends the request.</param>
    /// <exception cref="HttpRequestException">The node does not send it.</exception>
    public async Task<HttpResponseMessage> GetAsync(long from, long? end, CancellationToken stop)
    {
        using var request = Request(PeerPaths.Blobs);
        if (from > 0 || end is not null)
            request.Headers.Range = new RangeHeaderValue(from, end - 1);
        if (peer.Arriving)
            request.Headers.Add(PeerPaths.WaitHeader, PeerPaths.WaitValue);
        return (await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop))
            .EnsureSuccessStatusCode();
    }

    /// <summary>Returns the chunks of the blob; null if the node does not know them.</summary>
    /// <exception cref="HttpRequestException">The node does not answer.</exception>
    public async Task<IReadOnlyList<BlobChunk>?> GetChunksAsync(CancellationToken stop)
    {
        using var request = Request(PeerPaths.Chunks);
        using var response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        if (!response.IsSuccessStatusCode || response.Content.Headers.ContentLength is not { } length
            || length > ChunkList.SizeMax(blob.Size))
            return null;
        return ChunkList.Read(await response.Content.ReadAsByteArrayAsync(stop), blob.Size);
    }

    /// <summary>Opens a connection to the agent of the node. The ticket must be one for the tunnel.</summary>
    /// <exception cref="HttpRequestException">The node does not answer, or refuses the ticket.</exception>
    public static async Task<Stream> OpenTunnelAsync(BlobPeer peer, CancellationToken stop)
    {
        using var client = Connect(peer);
        using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{peer.Address}{PeerPaths.Tunnel}");
        request.Headers.Authorization = new AuthenticationHeaderValue(BlobTicket.Scheme, peer.Ticket);
        request.Headers.Connection.Add("Upgrade");
        request.Headers.Upgrade.Add(new(PeerPaths.TunnelProtocol));
        var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, stop);
        if (response.StatusCode == HttpStatusCode.SwitchingProtocols)
            return await response.Content.ReadAsStreamAsync(stop);
        response.Dispose();
        throw new HttpRequestException($"{peer.Address} answered with status {(int)response.StatusCode}");
    }

    public void Dispose() => _client.Dispose();

    private HttpRequestMessage Request(string path)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, $"https://{peer.Address}{path}{blob.Digest}");
        request.Headers.Authorization = new AuthenticationHeaderValue(BlobTicket.Scheme, peer.Ticket);
        return request;
    }

    /// <summary>Accepts only the certificate whose public key the leader named. The host names and the issuer in the
    /// certificate are not checked.</summary>
    private static HttpClient Connect(BlobPeer peer)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = s_connecting, UseProxy = false, AllowAutoRedirect = false, ConnectCallback = ConnectAsync,
        };
        handler.SslOptions.CertificateChainPolicy = Transport.Tls.WithoutDownloads();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, _, _) =>
            certificate is X509Certificate2 shown && CryptographicOperations.FixedTimeEquals(
                SHA256.HashData(shown.PublicKey.ExportSubjectPublicKeyInfo()), peer.PublicKeyHash.Span);
        return new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
    }

    // Use TCP keep-alive, so that a lost node is noticed within seconds. A node can be silent for longer while it waits
    // for the rest of the blob itself.
    private static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            foreach (var option in new[] { SocketOptionName.TcpKeepAliveTime, SocketOptionName.TcpKeepAliveInterval })
                socket.SetSocketOption(SocketOptionLevel.Tcp, option, KeepAliveSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, KeepAliveMost);
            // Keep-alive does not apply while a request waits for its acknowledgement.
            socket.SetRawSocketOption((int)ProtocolType.Tcp, UserTimeoutOption, BitConverter.GetBytes(UnansweredMs));
            await socket.ConnectAsync(context.DnsEndPoint, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
