using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Reaches the servers through the sockets that the agent forwards, because the step has no network.</summary>
internal static class ForwardedServers
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(8);

    public static ServerChannel Open(SourceStepOrder order) =>
        new ServerChannel(order.Servers, TrustedAuthorities.Parse(order.CaPem), order.Token)
        {
            Detour = (address, tls, stop) => ConnectAsync(address, order.Servers.IndexOf(address), tls, stop),
        };

    private static async Task<Stream> ConnectAsync(
        string address, int number, SslClientAuthenticationOptions tls, CancellationToken stop)
    {
        using var limit = new TimeLimit(s_limit, stop);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{StepProtocol.Sockets}/{number}"), limit.Token);
            var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await stream.AuthenticateAsClientAsync(tls, limit.Token);
            return stream;
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException
            or OperationCanceledException)
        {
            socket.Dispose();
            stop.ThrowIfCancellationRequested();
            throw new IOException($"{address}: {(e is AuthenticationException ? e.Message : "no answer")}", e);
        }
    }
}
