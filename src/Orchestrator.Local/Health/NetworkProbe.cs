using System.Globalization;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Orchestrator.Model;

namespace Orchestrator.Local.Health;

/// <summary>Probes a container by HTTP, gRPC or plain TCP without starting a process. Every probe opens a new
/// connection, because it must notice when the container accepts no new clients.</summary>
internal sealed class NetworkProbe(Probe probe, ProbeTarget target) : IHealthProbe
{
    private readonly HttpClient _client = new(new SocketsHttpHandler
    {
        ConnectCallback = async (context, cancellationToken) =>
            new NetworkStream(await target.ConnectAsync(context.DnsEndPoint.Port, cancellationToken), ownsSocket: true),
        PooledConnectionLifetime = TimeSpan.Zero,
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = false,
#pragma warning disable CA5359 // The certificate is for the service's name, and traffic never leaves this machine.
        SslOptions =
        {
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
            // A container must not make the agent call an address that its certificate names.
            CertificateChainPolicy = new X509ChainPolicy
            {
                DisableCertificateDownloads = true, RevocationMode = X509RevocationMode.NoCheck,
            },
        },
#pragma warning restore CA5359
    })
    {
        Timeout = Timeout.InfiniteTimeSpan,
    };

    /// <summary>The protocol and the port, such as "HTTP port 80".</summary>
    public string Name => probe switch
    {
        { Http: { } http } => Text($"HTTP port {http.Port}"),
        { Grpc: { } grpc } => Text($"gRPC port {grpc.Port}"),
        _ => Text($"TCP port {probe.Tcp}"),
    };

    public string Subject => $"{Name}: the answer";

    public async Task<(bool Passed, string Output)> AskAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (probe.Http is { } http)
                return await AskHttpAsync(http, cancellationToken);
            if (probe.Grpc is { } grpc)
                return await GrpcHealth.AskAsync(_client, grpc, cancellationToken);
            (await target.ConnectAsync(probe.Tcp, cancellationToken)).Dispose();
            return (true, "");
        }
        catch (Exception e) when (e is HttpRequestException or SocketException or IOException)
        {
            return (false, $"{Name}: {Reason(e)}");
        }
    }

    public void Dispose() => _client.Dispose();

    private async Task<(bool, string)> AskHttpAsync(HttpProbe http, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, AddressOf(http.Scheme.Length > 0 ? http.Scheme : "http", http.Port, http.Path));
        request.Headers.ConnectionClose = true;
        foreach (var (name, value) in http.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        if (request.Headers.UserAgent.Count == 0)
            request.Headers.TryAddWithoutValidation("User-Agent", "orc-probe");
        using var answer = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        var status = (int)answer.StatusCode;
        return (http.Status.Count > 0 ? http.Status.Contains(status) : status is >= 200 and < 400, Text($"HTTP {status}"));
    }

    private Uri AddressOf(string scheme, int port, string path) => new(Text($"{scheme}://{target.Address}:{port}{path}"));

    private static string Reason(Exception error) => error.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused }
        ? "connection refused"
        : error.GetBaseException().Message;

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
