using Orchestrator.Model.State;

namespace Orchestrator.Model.Backups;

/// <summary>Gives all data a schedule while the plan of the cluster saves everything.</summary>
public static class CoveringSchedules
{
    private const long TimeoutMs = 6 * 3_600_000L, ForgetAfterMs = 30 * 86_400_000L;
    private const int IdCharacters = 8;

    /// <summary>Returns the operations that add, change and end such schedules.</summary>
    /// <param name="secrets">The password and the key of the cluster's plan, as a schedule has them.</param>
    public static List<Operation> Changes(ClusterState state, Secret secrets, long nowMs)
    {
        if (state.Cluster is not { IsDrill: false, Backups.Plan.Everything: true } cluster)
            return [];
        var saved = new SavedData(state);
        var ended = cluster.VolumeSchedules.Where(each => each.OfCluster && HasEnded(state, saved, each, nowMs))
            .Select(each => new VolumeSchedule { Volume = each.Volume, Node = each.Node, OfCluster = true });
        var wanted = (from data in saved.Copies
                      where data is { Exemption: BackupGap.None, Copy.RemovedNode: "" } && !data.IsDone
                      where data.Schedule is null or { OfCluster: true }
                      orderby data.IsUnused
                      let schedule = ScheduleFor(cluster, saved, data, secrets)
                      where !HasSettingsOf(data.Schedule, schedule)
                      select schedule).ToLookup(each => VolumeSchedules.Find(cluster, each.Volume, each.Node) is null);
        var room = VolumeSchedules.Most - cluster.VolumeSchedules.Count;
        var all = ended.Concat(wanted[false]).Concat(wanted[true].Take(room));
        return [.. all.Select(schedule => new Operation { PutVolumeSchedule = schedule })];
    }

    // The schedule of data that is removed or left out stays for a while, so that its backups can be restored.
    private static bool HasEnded(ClusterState state, SavedData saved, VolumeSchedule schedule, long nowMs)
    {
        var isOld = nowMs - (schedule.Record.Done?.AtMs ?? 0) > ForgetAfterMs;
        if (saved.Copies.FirstOrDefault(data => (data.Volume.Name, data.Hostname) == (schedule.Volume, schedule.Node))
            is { } data)
            return (data.IsLeftOut && (isOld || schedule.Record.Done is null)) || data.Schedule is { OfCluster: false };
        return state.Volumes.GetValueOrDefault(schedule.Volume)?.Copies.Any(copy => copy.RemovedNode == schedule.Node)
            != true && isOld;
    }

    // If a user has scheduled another volume of the service, that schedule decides, so that both are saved together.
    private static VolumeSchedule ScheduleFor(Cluster cluster, SavedData saved, DataCopy data, Secret secrets)
    {
        var leading = saved.CompanionsOf(data).Find(other => other.Schedule is { OfCluster: false })?.Schedule;
        var plan = new BackupPlan(leading?.Record.Plan ?? cluster.Backups.Plan);
        var schedule = new VolumeSchedule
        {
            Volume = data.Volume.Name, Node = data.Hostname, OfCluster = true, TimeoutMs = TimeoutMs,
            Incremental = leading?.Incremental ?? plan.Incremental, Secrets = leading?.Secrets ?? secrets,
            Record = new BackupRecord { Plan = plan },
            StoredVolume = data.Schedule?.StoredVolume ?? "", StoredNode = data.Schedule?.StoredNode ?? "",
        };
        (plan.Everything, plan.Incremental) = (false, false);
        // Other data that was on this node has moved on, and its backups still have the usual name.
        if (cluster.VolumeSchedules.Any(other => VolumeSchedules.SharesNames(schedule, other)))
            (schedule.StoredVolume, schedule.StoredNode) =
                (schedule.Volume, $"{data.Hostname}.{data.Copy.Identity.Id[..IdCharacters]}");
        return schedule;
    }

    private static bool HasSettingsOf(VolumeSchedule? known, VolumeSchedule wanted) => known is not null
        && known.Record.Plan.Equals(wanted.Record.Plan)
        && (known.Incremental, known.Secrets.Version) == (wanted.Incremental, wanted.Secrets.Version);
}
