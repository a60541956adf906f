using System.Net;

namespace Orchestrator.Agent.Networking;

/// <summary>Finds workers whose machine answers pings, but not through VXLAN. A slow or lost machine misses both
/// kinds, and so is not reported.</summary>
internal sealed class OverlayWatch(
    Func<IEnumerable<OverlayPath>> findPaths, Func<IPAddress, CancellationToken, Task<bool>> ping, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(15), PauseInDoubt = TimeSpan.FromSeconds(1);

    private readonly SilentPeers _silent = new SilentPeers();

    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(_silent.Suspects.Count > 0 ? PauseInDoubt : Pause, time, cancellation);
            await LookAsync(cancellation);
        }
    }

    public async Task LookAsync(CancellationToken cancellation)
    {
        var paths = findPaths().ToList();
        var peers = paths.ConvertAll(path => path.Peer);
        var asked = _silent.ToAsk(peers);
        var results = await Task.WhenAll(paths.IntersectBy(asked, path => path.Peer.Number)
            .Select(async path => (path.Peer.Number, IsClosed: await SeemsClosedAsync(path, cancellation))));
        _silent.Note(asked, results.Where(result => !result.IsClosed).Select(result => result.Number).ToHashSet());
        Troubles = _silent.Troubles(peers, "VXLAN");
    }

    // A firewall may drop only the pings to the gateway, so an answer of the container also proves the path.
    private async Task<bool> SeemsClosedAsync(OverlayPath path, CancellationToken cancellation)
    {
        if (!_silent.Suspects.Contains(path.Peer.Number))
            return !await ping(path.Gateway, cancellation);
        IPAddress[] addresses = [path.Gateway, path.Container, IPAddress.Parse(path.Peer.Address)];
        return await Task.WhenAll(addresses.Select(address => ping(address, cancellation))) is [false, false, true];
    }
}
