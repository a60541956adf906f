using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Reporting;

namespace Orchestrator.Agent.Standbys;

/// <summary>Answers the standbys of this node's volumes. They come through the process that serves images, which has
/// checked their tickets.</summary>
internal sealed class CopyServer(StandbyParts parts, Func<IEnumerable<OwnedGroup>> owned)
{
    public async Task RunAsync(string path, uint user, CancellationToken stop)
    {
        using var listener = UnixListener.Open(path, owner: (user, user));
        var serving = new List<Task>();
        while (true)
        {
            var tunnel = new NetworkStream(await listener.AcceptAsync(stop), ownsSocket: true);
            serving.RemoveAll(task => task.IsCompleted);
            if (serving.Count < StandbyCheck.VolumesMost)
                serving.Add(StandbyParts.TryAsync(() => ServeAsync(tunnel, stop)));
            else
                await tunnel.DisposeAsync();
        }
    }

    private async Task ServeAsync(Stream tunnel, CancellationToken stop)
    {
        using var standby = await CopyConnection.AcceptAsync(tunnel, parts.Identity(), stop);
        long answeredMs = 0;
        try
        {
            while (await standby.ReadAsync(CopyRequest.Parser, stop) is var request
                && owned().FirstOrDefault(g => IsFor(g.Order, standby.PeerId, request)) is { } group)
                if (request.Older is not null)
                    await group.SendOlderAsync(standby, request);
                else if (request.Lease is null)
                    await group.AnswerAsync(standby, request);
                else
                    answeredMs = await AnswerOfferAsync(standby, request.Lease.Extends, group, answeredMs, stop);
        }
        catch (PoolToolException e)
        {
            parts.Logger.LogWarning("a snapshot was not sent to its standby: {Reason}", e.Message);
            return;
        }
        await standby.WriteAsync(new CopyAnswer { Error = "it does not know this node as the standby" }, stop);
    }

    // The standby has read the last answer before it made this offer. So its promise lasts longer than the lease.
    private async Task<long> AnswerOfferAsync(
        CopyConnection standby, bool extends, OwnedGroup group, long answeredMs, CancellationToken stop)
    {
        if (extends && answeredMs > 0 && group.Order.ExtendsLease)
            parts.Extend(group.Names, answeredMs);
        var nowMs = parts.Time.NowMs();
        await standby.WriteAsync(new CopyAnswer(), stop);
        return nowMs;
    }

    private static bool IsFor(StandbyOrder order, string peerId, CopyRequest request) => order.PeerId == peerId
        && order.Volumes.Select(v => (v.Name, v.Epoch)).SequenceEqual(request.Volumes.Select(v => (v.Name, v.Epoch)));
}
