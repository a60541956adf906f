using System.Globalization;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Warns in <c>orc doctor</c> if the cluster or a volume has no backup, or only an old one.</summary>
public static class BackupChecks
{
    // Without a schedule, the warning appears only after some days. The cluster may be new, or somebody may make
    // backups by hand.
    private const long HourMs = 3_600_000, DayMs = 24 * HourMs, ByHandMs = 7 * DayMs;

    private const string Remedy =
        "orc cluster backup schedule PLACE makes backups regularly; see docs/operating/backup.md";

    private const string OfVolumes = "orc volume backup schedule VOLUME PLACE; see docs/guides/volume-backups.md",
        NoVolumes = "no volume has scheduled backups, and those of the cluster contain no volumes",
        Retries = "correct the problem; the cluster tries again every ten minutes",
        Correct = "correct the problem; the next backup is made at its regular time",
        LookIntoLog = "look into the log of the leading server";

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs)
    {
        // Below level 2, the state cannot record backups, so nobody knows whether there are some.
        if (state.Cluster is not { } cluster || state.FormatLevel < FormatLevel.Second)
            return [];
        return
        [
            .. state.Stacks.IsEmpty ? [] : OfCluster(cluster, nowMs),
            .. cluster.VolumeSchedules.SelectMany(s => OfVolume(s, nowMs), (s, found) => new Finding(found)
            {
                About = s.Volume, Stack = state.Volumes.GetValueOrDefault(s.Volume)?.Stack ?? "",
            }),
            .. HasForgottenVolumes(state, cluster, nowMs)
                ? [new(Finding(NoVolumes, OfVolumes)) { Part = "volumes" }]
                : Array.Empty<Finding>(),
        ];
    }

    /// <summary>Names the servers that could neither make nor restore the scheduled backups as the leader.</summary>
    public static IEnumerable<Finding> OfServers(Cluster cluster, IEnumerable<ExaminedServer> servers) =>
        from server in servers
        where server.Facts is { LacksRestic: true } && cluster.VolumeSchedules.Any(s => s.Incremental)
        select new Finding
        {
            Machine = server.Member.Hostname, Subject = "backup", Part = "restic",
            Problem = "restic is missing, so incremental backups and their restores fail while this server leads",
            Remedy = "install the package restic on this server",
        };

    // People who schedule the backups of the cluster may believe that these contain the volumes. Those who have
    // scheduled some volume know better, and may have left out the others on purpose.
    private static bool HasForgottenVolumes(ClusterState state, Cluster cluster, long nowMs) =>
        cluster is { Backups.Plan: not null, VolumeSchedules.Count: 0 }
        && state.Volumes.Values.Where(v => !PreviewNames.IsPreview(v.Stack))
            .Any(v => v.Copies.Any(c => c.Users.Count > 0 && nowMs - c.CreatedMs > DayMs));

    private static IEnumerable<Finding> OfVolume(VolumeSchedule schedule, long nowMs)
    {
        var (name, record) = (VolumeSchedules.NameOf(schedule), schedule.Record);
        if (record.Failed is { Bytes: > 0 } stored)
            yield return Finding($"the last backup of volume {name} was stored, but {stored.Error}", Correct);
        else if (record.Failed is { } failed)
            yield return Finding(
                $"the last backup of volume {name} failed: {failed.Error}; {AgeOf(record, nowMs)}",
                schedule.Stop ? $"correct the problem, and run orc volume backup now {name}" : Retries);
        else if (nowMs > VolumeSchedules.NextMs(schedule) + schedule.TimeoutMs + HourMs)
            yield return Finding($"a backup of volume {name} is overdue; {AgeOf(record, nowMs)}", LookIntoLog);
    }

    private static IEnumerable<Finding> OfCluster(Cluster cluster, long nowMs)
    {
        var record = cluster.Backups ?? new();
        if (record.Failed is { Bytes: > 0 } stored)
            return [Finding($"the last backup was stored, but {stored.Error}", Correct)];
        if (record.Failed is { } failed)
            return [Finding($"the last backup failed: {failed.Error}; {AgeOf(record, nowMs)}", Retries)];
        if (record.HasOldAuthority)
            return
            [
                Finding(
                    "the CA has changed since the last backup, so workers would refuse a cluster that is restored "
                    + "from it",
                    record.Plan is null ? "orc cluster backup FILE" : "wait for the backup that has just begun"),
            ];
        var lastMs = record.Done?.AtMs ?? cluster.CreatedMs;
        if (BackupTimes.NextMs(record) is { } nextMs)
            return nextMs > 0 && nowMs > nextMs + HourMs
                ? [Finding($"a backup is overdue; {AgeOf(record, nowMs)}", LookIntoLog)]
                : [];
        return record.Done is null && nowMs - lastMs > DayMs ? [Finding("the cluster has no backup", Remedy)]
            : nowMs - lastMs > ByHandMs ? [Finding(AgeOf(record, nowMs), Remedy)] : [];
    }

    private static Finding Finding(string problem, string remedy) =>
        new() { Subject = "backup", Problem = problem, Remedy = remedy };

    private static string AgeOf(BackupRecord record, long nowMs) => record.Done is not { } done
        ? "there is no good backup"
        : string.Create(
            CultureInfo.InvariantCulture,
            $"the last good backup is {(nowMs - done.AtMs) / (double)DayMs:0.#} days old");
}
