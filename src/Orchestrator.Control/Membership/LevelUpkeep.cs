using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Raises the cluster's format level, which says what the replicated log may contain. The leader does this when all
/// servers support a higher level.
/// </summary>
internal sealed class LevelUpkeep(
    ServerList servers, ServerLevels levels, ReplicatedStore store, Proposals proposals, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(3);
    private string _named = "";

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            if (store.IsLeader && store.State is { Cluster: not null, FormatLevel: < FormatLevel.Newest })
                await TryRaiseAsync(cancellation);
            await Tick.NextAsync(s_pause, cancellation);
        }
    }

    private async Task TryRaiseAsync(CancellationToken cancellation)
    {
        try
        {
            // No server may join or leave meanwhile, because a new one could run an earlier release that does not know
            // the higher level.
            await servers.WithoutChangesAsync(RaiseAsync, cancellation);
        }
        catch (Exception e) when (e is RpcException or NotLeaderException or NoRoomException or OutcomeUnknownException)
        {
            logger.LogDebug("the cluster's format level cannot be raised yet: {Reason}; trying again", e.Message);
        }
    }

    private async Task RaiseAsync(Cluster cluster, CancellationToken cancellation)
    {
        var (before, known) = (store.State.FormatLevel, await levels.AskAsync(cluster, cancellation));
        if (known <= before)
        {
            NameOlder(before);
            return;
        }
        var raise = new Operation { RaiseFormatLevel = new() { Level = known } };
        if ((await proposals.ProposeAsync(raise, "", Actors.Leader, cancellation)).Refusal is null)
            logger.LogInformation(
                "all servers run a new enough release of orcd, so the cluster now uses format level {Level}; servers "
                + "with an older release cannot join any more",
                known);
    }

    private void NameOlder(int level)
    {
        var names = string.Join(", ", levels.Older.Select(s => s.Hostname));
        if (names != _named && names.Length > 0)
            logger.LogInformation(
                "new features stay off (format level {Level}) until these servers have a newer release of orcd: "
                + "{Servers}",
                level, names);
        _named = names;
    }
}
