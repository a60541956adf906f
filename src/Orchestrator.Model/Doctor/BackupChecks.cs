using System.Globalization;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Doctor;

/// <summary>Warns in <c>orc doctor</c> if the cluster or a volume has no backup, or only an old one.</summary>
public static class BackupChecks
{
    public const string ResticRemedy =
        "install the package restic, version 0.14 or later; Ubuntu 22.04 needs restic.net, and Red Hat needs EPEL";

    // Without a schedule, the warning appears only after some days. The cluster may be new, or somebody may make
    // backups by hand.
    private const long HourMs = 3_600_000, DayMs = 24 * HourMs, ByHandMs = 7 * DayMs;

    private const string Remedy =
        "orc cluster backup schedule PLACE makes backups regularly; see docs/operating/backup.md";

    private const string Retries = "correct the problem; the cluster tries again every ten minutes",
        Correct = "correct the problem; the next backup is made at its regular time",
        LookIntoLog = "look into the log of the leading server";

    public static IEnumerable<Finding> Of(ClusterState state, long nowMs)
    {
        if (state.Cluster is not { IsDrill: false } cluster)
            return [];
        var saved = new Lazy<SavedData>(() => new SavedData(state));
        IEnumerable<Finding> FindingsOf(VolumeSchedule each) =>
            OfVolume(each, cluster, nowMs).Concat(each.OfCluster ? [] : OfUnused(state, each))
                .Concat(OfCheck(each.Record, $"volume {VolumeSchedules.NameOf(each)}"))
                .Where(_ => !saved.Value.Rests(each));
        return
        [
            .. state.Stacks.IsEmpty ? [] : OfCluster(cluster, nowMs).Concat(OfCheck(cluster.Backups, "the cluster")),
            .. cluster.VolumeSchedules.SelectMany(FindingsOf, (s, found) => new Finding(found)
            {
                About = s.Volume, Stack = state.Volumes.GetValueOrDefault(s.Volume)?.Stack ?? "",
            }),
            .. cluster.Backups?.Plan is { } plan ? OfUncovered(state, plan, saved.Value, nowMs) : [],
        ];
    }

    /// <summary>Names the servers that could neither make nor restore the scheduled backups as the leader.</summary>
    public static IEnumerable<Finding> OfServers(Cluster cluster, IEnumerable<ExaminedServer> servers) =>
        OfRestic(cluster, servers).Concat(OfPlaces(servers));

    private static IEnumerable<Finding> OfPlaces(IEnumerable<ExaminedServer> servers) =>
        from server in servers
        from problem in server.Facts?.PlaceProblems ?? []
        select new Finding
        {
            Machine = server.Member.Hostname, Subject = "backup", Part = "place",
            Problem = $"backups and restores fail while this server leads: {problem}",
            Remedy = "give each server the same destination; see docs/operating/backup.md",
        };

    private static IEnumerable<Finding> OfRestic(Cluster cluster, IEnumerable<ExaminedServer> servers) =>
        from server in servers
        where server.Facts is { LacksRestic: true } or { OutdatedRestic.Length: > 0 }
            && cluster.VolumeSchedules.Any(s => s.Incremental)
        let fault = server.Facts!.LacksRestic ? "is missing" : $"{server.Facts.OutdatedRestic} is too old"
        select new Finding
        {
            Machine = server.Member.Hostname, Subject = "backup", Part = "restic",
            Problem = $"restic {fault}, so incremental backups and their restores fail while this server leads",
            Remedy = ResticRemedy,
        };

    // A user who has scheduled backups must hear of each exception that no key has made.
    private static IEnumerable<Finding> OfUncovered(ClusterState state, BackupPlan plan, SavedData saved, long nowMs)
    {
        var open = saved.Copies.Where(data => data is { Schedule: null, Exemption: BackupGap.None, IsUnused: false });
        if (!plan.Everything)
            return open.Where(data => nowMs - data.Copy.CreatedMs > DayMs).Select(data => Uncovered(
                data.Name, data.Volume.Stack, "the schedule saves only the cluster's state",
                "run orc cluster backup schedule PLACE again"));
        return
        [
            .. open.Where(_ => state.Cluster!.VolumeSchedules.Count >= VolumeSchedules.Most).Select(data => Uncovered(
                data.Name, data.Volume.Stack, $"{VolumeSchedules.Most} schedules are the limit", "end old schedules")),
            .. UnrecordedData.Of(state).Where(data => DataBackups.IsWanted(data) && !PreviewNames.IsPreview(data.Stack))
                .Select(data => Uncovered(
                    data.Name, data.Stack, "each node or replica has its own", "mount one name in all of them")),
        ];
    }

    private static Finding Uncovered(string name, string stack, string reason, string remedy) => new Finding
    {
        Subject = "backup", Part = "uncovered", About = name, Stack = stack,
        Problem = $"{name} gets no backups, because {reason}",
        Remedy = $"{remedy}, or write x-orc-backup: false if these files may be lost",
    };

    private static IEnumerable<Finding> OfCheck(BackupRecord? record, string subject)
    {
        if (record is { Plan: not null, Checked: { Error.Length: > 0 } check })
            yield return new Finding
            {
                Subject = "backup", Part = "damage",
                Problem = $"a stored backup of {subject} cannot be read back: {check.Error}",
                Remedy = $"check the storage of {record.Plan.Place}, and the other backups there; the cluster reads "
                    + "again after the next backup",
            };
    }

    private static IEnumerable<Finding> OfUnused(ClusterState state, VolumeSchedule schedule)
    {
        var name = VolumeSchedules.NameOf(schedule);
        var users = (from copy in state.Volumes.GetValueOrDefault(schedule.Volume)?.Copies ?? []
                     from user in copy.Users
                     let service = state.Services.GetValueOrDefault(user.ServiceId)
                     where service is { Removing: false, Run: null }
                     select (service.Id, Mounts: MountedData.Of(service.Stack, service.Spec, user.Slot))).ToList();
        if (users.Count > 0 && !users.Exists(user => user.Mounts.Exists(mount => mount.Overlaps(schedule.Volume))))
            yield return new Finding(Finding(
                $"the backups of volume {name} save files that {users[0].Id} no longer mounts",
                $"schedule its present data, and run orc volume backup schedule {name} --off"))
            {
                Part = "unused",
            };
    }

    private static IEnumerable<Finding> OfVolume(VolumeSchedule schedule, Cluster cluster, long nowMs)
    {
        var (name, record) = (VolumeSchedules.NameOf(schedule), schedule.Record);
        var sinceMs = Math.Max(record.SinceMs, cluster.Ancestors.LastOrDefault()?.UntilMs ?? 0);
        if (record.Failed is { Bytes: > 0 } stored)
            yield return Finding($"the last backup of volume {name} was stored, but {stored.Error}", Correct);
        else if (record.Failed is { } failed)
            yield return Finding(
                $"the last backup of volume {name} failed: {failed.Error}; {AgeOf(record, nowMs)}",
                schedule.Stop ? $"correct the problem, and run orc volume backup now {name}" : Retries);
        else if (VolumeSchedules.NextMs(schedule) is { } dueMs
            && nowMs > Math.Max(dueMs, sinceMs) + schedule.TimeoutMs + HourMs)
            yield return Finding($"a backup of volume {name} is overdue; {AgeOf(record, nowMs)}", LookIntoLog);
    }

    private static IEnumerable<Finding> OfCluster(Cluster cluster, long nowMs)
    {
        var record = cluster.Backups ?? new();
        if (record.Failed is { Bytes: > 0 } stored)
            return [Finding($"the last backup was stored, but {stored.Error}", Correct)];
        if (record.Failed is { } failed)
            return [Finding($"the last backup failed: {failed.Error}; {AgeOf(record, nowMs)}", Retries)];
        if (record.Latest is { Error.Length: > 0 } latest)
            return
            [
                Finding(
                    $"the changes since the last backup are not saved: {latest.Error}",
                    "correct the problem; the cluster tries again every minute"),
            ];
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
