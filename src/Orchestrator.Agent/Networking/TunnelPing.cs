using System.Net;
using System.Net.NetworkInformation;
using Orchestrator.Engine.Networks;

namespace Orchestrator.Agent.Networking;

/// <summary>Pings another node through WireGuard. Its kernel answers, also while its agent restarts.</summary>
internal static class TunnelPing
{
    // A ping waits in the queue of a full uplink. The limit stays below the time after which a relay is given up.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2.5);

    /// <returns>The numbers of the nodes that have answered.</returns>
    public static async Task<HashSet<int>> AskAsync(IEnumerable<int> numbers, CancellationToken cancellation) =>
        [.. (await Task.WhenAll(numbers.Select(number => AskAsync(number, cancellation)))).OfType<int>()];

    /// <summary>Pings any address with the same time limit.</summary>
    public static async Task<bool> AnswersAsync(IPAddress address, CancellationToken cancellation)
    {
        using var ping = new Ping();
        try
        {
            var reply = await ping.SendPingAsync(address, s_patience, cancellationToken: cancellation);
            return reply.Status == IPStatus.Success;
        }
        catch (PingException)
        {
            return false;
        }
    }

    private static async Task<int?> AskAsync(int number, CancellationToken cancellation) =>
        await AnswersAsync(NodeNumber.TunnelAddress(number), cancellation) ? number : null;
}
