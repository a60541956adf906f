using System.Globalization;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;

namespace Orchestrator.Control.Store;

/// <summary>
/// Logs that this server has no leader, which servers it cannot reach, and when there is a leader again.
/// </summary>
internal sealed class LeaderlessLog(ILogger log, TimeProvider time)
{
    // The first message is logged after this time without a leader. An election takes only a second or two, and needs
    // no message.
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromMinutes(1);

    private Loss? _loss;

    /// <summary>
    /// Logs a message if there has been no leader for some time. It must be called regularly. <paramref name="leader"/>
    /// is null if no leader is known. <paramref name="members"/> is 0 if this server is in no Raft group yet.
    /// </summary>
    public void Check(string? leader, int members, IReadOnlyList<UnreachableMember> unreachable, Cluster? cluster)
    {
        if (leader is not null || members == 0)
        {
            LogFound(leader, cluster);
            return;
        }
        _loss ??= new(time.GetUtcNow(), time.GetTimestamp(), SaidAt: null);
        if (time.GetElapsedTime(_loss.Began) < Patience || (_loss.SaidAt is { } said && time.GetElapsedTime(said) < Interval))
            return;
        _loss = _loss with { SaidAt = time.GetTimestamp() };
        log.LogWarning(
            "the cluster has had no leader since {Since}, and accepts no changes until a majority of its {Members} "
            + "servers can reach each other; {Reason}",
            Text(_loss.Since), members, Reason(unreachable, cluster));
    }

    private static string Reason(IReadOnlyList<UnreachableMember> unreachable, Cluster? cluster) => unreachable.Count == 0
        ? "all of them answer this server, so they should elect a leader soon"
        : $"this server cannot reach {string.Join(" and ", unreachable.Select(m => $"{NameOf(m.RaftAddress, cluster)} (since {Text(m.Since)})"))}";

    private static string NameOf(string raftAddress, Cluster? cluster) =>
        cluster?.Servers.FirstOrDefault(s => s.RaftAddress == raftAddress) is { } server ? $"{server.Hostname} at {raftAddress}" : raftAddress;

    private static string Text(DateTimeOffset at) => at.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private void LogFound(string? leader, Cluster? cluster)
    {
        if (leader is not null && _loss is { SaidAt: not null } loss)
            log.LogInformation("there is a leader again after {Seconds:0} s: {Leader}", time.GetElapsedTime(loss.Began).TotalSeconds, NameOf(leader, cluster));
        _loss = null;
    }

    /// <summary>
    /// A period without a leader. <paramref name="SaidAt"/> is the time of its last log message, if any.
    /// </summary>
    private sealed record Loss(DateTimeOffset Since, long Began, long? SaidAt);
}
