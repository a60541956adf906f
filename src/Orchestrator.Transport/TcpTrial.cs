using System.Net.Sockets;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>Tests whether this machine can open a TCP connection to an address.</summary>
public static class TcpTrial
{
    public static async Task<TriedAddress> TryAsync(string address, TimeSpan patience, CancellationToken cancellation) =>
        new() { Address = address, Error = await ErrorAsync(address, patience, cancellation) };

    private static async Task<string> ErrorAsync(string address, TimeSpan patience, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(patience, cancellation);
        try
        {
            using var socket = await ServerAddress.ConnectAsync(address, limit.Token);
            return "";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"no answer within {patience.TotalSeconds:0.#} s";
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            return e.Message;
        }
    }
}
