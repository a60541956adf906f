using System.Buffers;
using System.Net.Sockets;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Connects two sockets with each other. Unlike <c>StreamRelay</c>, it passes on a half close and a reset,
/// because it carries the protocols of users.</summary>
internal static class Relay
{
    private const int Most = 64 * 1024;

    /// <summary>
    /// Copies data in both directions until both sides have ended, and closes both sockets. If one side resets its
    /// connection, the other connection is reset, too.
    /// </summary>
    public static async Task RunAsync(Socket one, Socket other, CancellationToken cancellationToken)
    {
        using (one)
        using (other)
        {
            try
            {
                var there = PassAsync(one, other, cancellationToken);
                var back = PassAsync(other, one, cancellationToken);
                await await Task.WhenAny(there, back);
                await Task.WhenAll(there, back);
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException)
            {
                // If one connection fails, reset both. Otherwise a side could believe that it has all data.
                one.LingerState = other.LingerState = new LingerOption(true, 0);
            }
        }
    }

    private static async Task PassAsync(Socket from, Socket to, CancellationToken cancellationToken)
    {
        while (true)
        {
            // Wait for data without a buffer, because most connections are idle most of the time and would only occupy
            // memory.
            await from.ReceiveAsync(Memory<byte>.Empty, cancellationToken);
            var buffer = ArrayPool<byte>.Shared.Rent(Most);
            try
            {
                var count = await from.ReceiveAsync(buffer, cancellationToken);
                if (count == 0)
                {
                    to.Shutdown(SocketShutdown.Send);
                    return;
                }
                for (var sent = 0; sent < count;)
                    sent += await to.SendAsync(buffer.AsMemory(sent, count - sent), cancellationToken);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }
}
