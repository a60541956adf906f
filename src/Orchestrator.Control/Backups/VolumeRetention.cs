using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Jobs;

namespace Orchestrator.Control.Backups;

/// <summary>Deletes backups of a volume after a new one was stored. Whole and incremental ones count alike.</summary>
internal sealed class VolumeRetention(
    Cluster cluster, VolumeSchedule schedule, BackupSecrets secrets, DateTimeOffset madeAt)
{
    private readonly BackupNames _names = BackupNames.OfVolume(schedule, cluster);
    private readonly BackupPlan _plan = schedule.Record.Plan;
    private readonly string _id = BackupNames.IdOf(cluster);

    /// <summary>True if the place is full, so that the room must be free at once.</summary>
    public bool IsUrgent { private get; init; }

    /// <summary>The other volumes that are saved at the same moments.</summary>
    public IReadOnlyList<VolumeSchedule> Peers { private get; init; } = [];

    /// <summary>The names of backups that stay in any case, because they were made before a release.</summary>
    public IReadOnlyCollection<string> Kept { private get; init; } = [];

    private IEnumerable<BackupPlan> Plans => Peers.Select(peer => peer.Record.Plan).Append(_plan);

    /// <param name="attempt">The name of a stored backup that has failed, or empty.</param>
    /// <param name="isGood">False if the new backup must not displace an old one.</param>
    /// <param name="cancellation">Ends the work.</param>
    public async Task PruneAsync(IBackupPlace place, string attempt, bool isGood, CancellationToken cancellation)
    {
        var before = await place.ListAsync(_names.Start, cancellation);
        // Two backups within a second have the same name.
        if (attempt.Length > 0 && attempt != schedule.Record.Done?.Name
            && (attempt != _names.Of(_id, madeAt) || schedule.Record.Done is null))
            await place.DeleteAsync(attempt, cancellation);
        var ofPeers = isGood ? await ListPeersAsync(place, cancellation) : [];
        if (isGood)
            await place.DeleteAllAsync(
                FindOutdated(await place.ListAsync(_names.Start, cancellation), ofPeers), cancellation);
        if (!before.Any(BackupNames.IsIncremental))
            return;
        var kept = await place.ListAsync(_names.Start, cancellation);
        if (!schedule.Incremental && !before.Except(kept).Any(BackupNames.IsIncremental))
            return;
        // A snapshot without a file stays as long as a backup would, because its file may have been lost by mistake.
        IEnumerable<string> Outdated(IEnumerable<string> snapshots) =>
            isGood ? FindOutdated([.. kept.Union(snapshots)], ofPeers) : [];
        var made = (_names with { Incremental = true }).Of(_id, madeAt);
        var backup = new IncrementalBackup(place, _plan, secrets, made) { IsOnlyServer = cluster.Servers.Count == 1 };
        await backup.ForgetAsync(
            snapshots => Outdated(snapshots).Append(attempt).Except(kept), kept, IsUrgent || !schedule.Incremental,
            cancellation);
    }

    private IEnumerable<string> FindOutdated(IReadOnlyList<string> names, List<IReadOnlyList<DateTimeOffset>> ofPeers)
    {
        var calendar = new CalendarRetention(Plans.Max(plan => plan.KeepWeekly), Plans.Max(plan => plan.KeepMonthly));
        var moments = calendar.Choose([_names.TimesOf(names, _id, madeAt), .. ofPeers]);
        return _names.Outdated(names, _id, _plan.Keep, madeAt).Except(LastOfEachPeriod(names).Take(_plan.Keep - 1))
            .Where(name => !moments.Contains(BackupNames.TimeOf(name)) && !Kept.Contains(name));
    }

    // One list serves all peers, because a stack may have many volumes. Peers in another place are not seen.
    private async Task<List<IReadOnlyList<DateTimeOffset>>> ListPeersAsync(
        IBackupPlace place, CancellationToken cancellation)
    {
        if (Peers.Count == 0 || !Plans.Any(KeptPeriods.HasAny))
            return [];
        var peers = Peers.Select(peer => BackupNames.OfVolume(peer, cluster)).ToList();
        var shared = peers.Min(peer => peer.Start.AsSpan().CommonPrefixLength(peers[0].Start));
        var files = await place.ListAsync(peers[0].Start[..shared], cancellation);
        return peers.ConvertAll(peer => peer.TimesOf(files, _id, madeAt));
    }

    // Backups by hand must not shorten the history that the schedule promises.
    private IEnumerable<string> LastOfEachPeriod(IEnumerable<string> names)
    {
        var times = CronSchedule.Parse(_plan.Schedule).Schedule;
        var laterMs = madeAt.ToUnixTimeMilliseconds();
        foreach (var name in _names.All(names, madeAt).Where(name => _names.IsOf(name, _id)))
        {
            var madeMs = BackupNames.TimeOf(name).ToUnixTimeMilliseconds();
            if (times?.After(madeMs, null) is not { } nextMs || nextMs > laterMs)
                continue;
            laterMs = madeMs;
            yield return name;
        }
    }
}
