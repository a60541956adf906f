namespace Orchestrator.Model.Backups;

/// <summary>Checks and finds the schedules for backups of volumes.</summary>
public static class VolumeSchedules
{
    public const int Most = 500;

    private const int CharactersMost = 4096;
    private const long ShortestMs = 1000, LongestMs = 7 * 86_400_000L;

    /// <summary>Returns the operation that says whether the next incremental backup must read all data.</summary>
    public static Operation SetDoubt(VolumeSchedule schedule, bool isDoubtful) => new Operation
    {
        ReportVolumeBackup = new ReportVolumeBackup
        {
            Schedule = new VolumeScheduleName { Volume = schedule.Volume, Node = schedule.Node }, Doubtful = isDoubtful,
        },
    };

    public static Operation Report(VolumeSchedule schedule, ClusterBackupReport report) => new Operation
    {
        ReportVolumeBackup = new ReportVolumeBackup
        {
            Schedule = new VolumeScheduleName { Volume = schedule.Volume, Node = schedule.Node }, Backup = report,
        },
    };

    public static VolumeSchedule? Find(Cluster cluster, string volume, string node) =>
        cluster.VolumeSchedules.FirstOrDefault(s => s.Volume == volume && s.Node == node);

    /// <summary>Returns the schedule with the volume and the node that the names of its backups contain.</summary>
    public static VolumeSchedule AsStored(VolumeSchedule schedule) => schedule.StoredVolume.Length == 0 ? schedule
        : new VolumeSchedule(schedule) { Volume = schedule.StoredVolume, Node = schedule.StoredNode };

    /// <summary>Returns a text such as "shop_data" or "shop_data@worker-2".</summary>
    public static string NameOf(VolumeSchedule schedule) =>
        schedule.Node.Length == 0 ? schedule.Volume : $"{schedule.Volume}@{schedule.Node}";

    /// <summary>Returns the time of the next backup. A backup that stops replicas is not repeated before its next
    /// regular time, because each attempt is an outage.</summary>
    public static long? NextMs(VolumeSchedule schedule) => BackupTimes.NextMs(schedule.Record, retries: !schedule.Stop);

    /// <summary>Returns the schedules whose backup is due, beginning with the one that has waited longest.</summary>
    public static IEnumerable<VolumeSchedule> Due(Cluster? cluster, long nowMs) =>
        from schedule in cluster?.VolumeSchedules ?? []
        let dueMs = NextMs(schedule)
        where dueMs <= nowMs
        orderby dueMs
        select schedule;

    /// <summary>Returns the reason why the cluster cannot take a schedule, or null if it can.</summary>
    public static string? Error(VolumeSchedule schedule, Cluster cluster) => BackupTimes.Error(schedule.Record.Plan)
        ?? (schedule.TimeoutMs is < ShortestMs or > LongestMs
            ? $"--timeout is {schedule.TimeoutMs} ms; it must be 1 second to 7 days"
        : schedule.Incremental && FormatLevel.Of(cluster) < FormatLevel.Fourth ? LevelErrors.TooEarly("--incremental")
        : schedule.Stop && schedule.After.Count > 0
            ? "--after cannot be used with --stop, because no replica runs at the end of the copy"
        : schedule.Record.Plan.CalculateSize() + schedule.Before.Concat(schedule.After).Sum(w => w.Length + 1)
            + schedule.Service.Length > CharactersMost
            ? $"the place and the commands have more than {CharactersMost} characters; put a script into the image"
        : cluster.VolumeSchedules.FirstOrDefault(other => SharesNames(schedule, other)) is { } other
            ? $"the backups of {NameOf(other)} have this name at that place; choose another place"
        : cluster.VolumeSchedules.Count >= Most && Find(cluster, schedule.Volume, schedule.Node) is null
            ? $"the cluster has schedules for {Most} volumes, which is the limit"
        : null);

    // A user's schedule takes over the backups of the one that the cluster has made.
    internal static bool SharesNames(VolumeSchedule schedule, VolumeSchedule other) => other.StoredVolume.Length > 0
        && (schedule.OfCluster || !other.OfCluster || other.Volume != schedule.Volume)
        && NameOf(other) != NameOf(schedule) && NameOf(AsStored(other)) == NameOf(AsStored(schedule))
        && other.Record.Plan.Place == schedule.Record.Plan.Place;
}
