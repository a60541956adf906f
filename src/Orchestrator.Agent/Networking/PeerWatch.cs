using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;

namespace Orchestrator.Agent.Networking;

/// <summary>Pings the workers that have backends, and avoids those that do not answer. A firewall or a router can close
/// the path to a worker whose connection to the servers still works.</summary>
/// <param name="avoid">Takes the backends on the nodes with these ids out of the balancing.</param>
internal sealed class PeerWatch(
    Func<IEnumerable<PeerPath>> findPaths, Func<IPAddress, CancellationToken, Task<bool>> ping,
    Func<IReadOnlySet<string>, Task> avoid, ILogger logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(2), PauseInDoubt = TimeSpan.FromSeconds(0.5);

    private readonly SilentPeers _silent = new SilentPeers();
    private HashSet<string> _avoided = [];

    /// <summary>The ids of the nodes that have not answered for a long time.</summary>
    public IReadOnlyList<string> Unreached { get; private set; } = [];

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(TimeProvider time, CancellationToken cancellation)
    {
        while (true)
        {
            await Task.Delay(_silent.Suspects.Count > 0 ? PauseInDoubt : Tick.Until(Pause, time), time, cancellation);
            await LookAsync(cancellation);
        }
    }

    public async Task LookAsync(CancellationToken cancellation)
    {
        // A silent node is still asked when its replicas have left, or it would soon get new ones.
        var paths = findPaths().Where(path => path.Container is not null || IsSuspect(path)).ToList();
        var peers = paths.ConvertAll(path => path.Peer);
        var asked = _silent.ToAsk(peers);
        var results = await Task.WhenAll(paths.IntersectBy(asked, path => path.Peer.Number)
            .Select(async path => (path.Peer.Number, Answers: await AnswersAsync(path, cancellation))));
        _silent.Note(asked, results.Where(result => result.Answers).Select(result => result.Number).ToHashSet());
        Unreached = _silent.ToReport(peers);
        if (_silent.ToAvoid(peers) is var avoided && !avoided.SetEquals(_avoided))
            await TryAvoidAsync(avoided, cancellation);
    }

    private bool IsSuspect(PeerPath path) => _silent.Suspects.Contains(path.Peer.Number);

    // A firewall may drop only the pings to the gateway, so an answer of the container also proves the path.
    private async Task<bool> AnswersAsync(PeerPath path, CancellationToken cancellation)
    {
        IPAddress[] addresses = IsSuspect(path) && path.Container is { } container
            ? [path.Gateway, container] : [path.Gateway];
        return (await Task.WhenAll(addresses.Select(address => ping(address, cancellation)))).Contains(true);
    }

    private async Task TryAvoidAsync(HashSet<string> nodeIds, CancellationToken cancellation)
    {
        try
        {
            await avoid(nodeIds);
            _avoided = nodeIds;
            logger.LogWarning("nodes whose containers cannot be reached from here: {Count}", nodeIds.Count);
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            logger.LogError("silent nodes could not be taken out of the balancing: {Reason}", e.Message);
        }
    }
}
