using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Listens for DNS queries on one address, by UDP and TCP.</summary>
/// <param name="endpoint">With port 0, the kernel chooses a port for each protocol.</param>
/// <param name="answer">Takes the client's address, the packet, and whether it came by TCP. Returns the answer, or null
/// to send none.</param>
/// <param name="logger">Receives failures.</param>
internal sealed class DnsListener(
    IPEndPoint endpoint, Func<IPAddress, byte[], bool, CancellationToken, Task<byte[]?>> answer, ILogger logger)
    : IAsyncDisposable
{
    private const int LongestUdp = 4096;
    private static readonly TimeSpan s_idle = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _closing = new();
    private readonly SemaphoreSlim _connections = new(64);
    private Socket? _udp, _tcp;
    private Task _loops = Task.CompletedTask;

    public int UdpPort => ((IPEndPoint)_udp!.LocalEndPoint!).Port;

    public int TcpPort => ((IPEndPoint)_tcp!.LocalEndPoint!).Port;

    /// <summary>Starts to listen in the network namespace of the calling thread.</summary>
    /// <exception cref="SocketException">The machine does not have the address, or another program listens on
    /// it.</exception>
    public void Open()
    {
        _udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        _tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        _udp.Bind(endpoint);
        _tcp.Bind(endpoint);
        _tcp.Listen();
        _loops = Task.WhenAll(Task.Run(() => UntilClosed(NextPacketAsync)), Task.Run(() => UntilClosed(NextConnectionAsync)));
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        _udp?.Dispose();
        _tcp?.Dispose();
        await _loops;
    }

    private async Task UntilClosed(Func<Task> next)
    {
        while (!_closing.IsCancellationRequested)
            await Guarded(next);
    }

    private async Task Guarded(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e) when (_closing.IsCancellationRequested && e is OperationCanceledException or ObjectDisposedException or SocketException)
        {
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            logger.LogDebug(e, "DNS on {Address}", endpoint.Address);
        }
#pragma warning disable CA1031 // A query that fails must not end the DNS service.
        catch (Exception e)
#pragma warning restore CA1031
        {
            logger.LogError(e, "DNS on {Address}", endpoint.Address);
        }
    }

    private async Task NextPacketAsync()
    {
        var buffer = new byte[LongestUdp];
        var received = await _udp!.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), _closing.Token);
        Guarded(() => AnswerPacketAsync(buffer[..received.ReceivedBytes], (IPEndPoint)received.RemoteEndPoint))
            .Detach();
    }

    private async Task AnswerPacketAsync(byte[] packet, IPEndPoint asker)
    {
        if (await answer(asker.Address, packet, false, _closing.Token) is { } message)
            await _udp!.SendToAsync(message, asker, _closing.Token);
    }

    private async Task NextConnectionAsync()
    {
        await _connections.WaitAsync(_closing.Token);
        Socket connection;
        try
        {
            connection = await _tcp!.AcceptAsync(_closing.Token);
        }
        catch
        {
            _connections.Release();
            throw;
        }
        Guarded(() => AnswerConnectionAsync(connection)).Detach();
    }

    private async Task AnswerConnectionAsync(Socket connection)
    {
        try
        {
            var asker = ((IPEndPoint)connection.RemoteEndPoint!).Address;
            await using var stream = new NetworkStream(connection, ownsSocket: true);
            while (await AnswerNextAsync(stream, asker))
            {
            }
        }
        finally
        {
            connection.Dispose();
            _connections.Release();
        }
    }

    private async Task<bool> AnswerNextAsync(NetworkStream stream, IPAddress asker)
    {
        using var idle = new TimeLimit(s_idle, _closing.Token);
        if (await DnsStream.ReadAsync(stream, idle.Token) is not { } packet || await answer(asker, packet, true, idle.Token) is not { } message)
            return false;
        await DnsStream.WriteAsync(stream, message, idle.Token);
        return true;
    }
}
