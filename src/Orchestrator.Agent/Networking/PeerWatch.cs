using Microsoft.Extensions.Logging;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Networking;

/// <summary>Pings the workers that have backends while all traffic goes through WireGuard. A firewall or a router can
/// close the path to a worker whose connection to the servers still works.</summary>
internal sealed class PeerWatch(DataPlane dataPlane, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var (silent, published) = (new SilentPeers(), new HashSet<string>());
        while (true)
        {
            await Tick.NextAsync(s_pause, time, cancellation);
            var peers = dataPlane.ServingPeersInTunnel;
            var asked = silent.ToAsk(peers);
            silent.Note(asked, await TunnelPing.AskAsync(asked, cancellation));
            Troubles = silent.Troubles(peers);
            if (silent.ToAvoid(peers) is var avoided && !avoided.SetEquals(published)
                && await TryAvoidAsync(avoided, cancellation))
                published = avoided;
        }
    }

    private async Task<bool> TryAvoidAsync(HashSet<string> nodeIds, CancellationToken cancellation)
    {
        try
        {
            await dataPlane.Publisher.AvoidAsync(nodeIds);
            logger.LogWarning("nodes that do not answer through WireGuard: {Count}", nodeIds.Count);
            return true;
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            logger.LogError("silent nodes could not be taken out of the balancing: {Reason}", e.Message);
            return false;
        }
    }
}
