using System.Globalization;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Planning;

/// <summary>Puts a <see cref="RestorePlan"/> into words.</summary>
public sealed class RestorePlanText(RestorePlan plan)
{
    private readonly List<RestoreSwitch> _switches = plan.ListSwitches();
    private readonly BackupHistories _histories = new BackupHistories(plan.State);

    private IEnumerable<PlannedVolume> Restored => _switches.SelectMany(each => each.Volumes);

    public static string TimeOf(long atMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(atMs).ToString("u", CultureInfo.InvariantCulture);

    public DryRunResult Describe()
    {
        var result = new DryRunResult();
        foreach (var node in plan.Removed)
            result.AddRemoval("node", node.Hostname, "and give up its data");
        foreach (var data in plan.Discarded)
            result.Add("discard", "volume", data.Name, "and let it begin empty, because x-orc-backup has left it out");
        foreach (var manifest in plan.Content)
            result.Add("restore", "content", RegistryData.Describe(plan.State, manifest));
        foreach (var volume in Restored)
            result.Add("restore", "volume", volume.Data.Name, DetailOf(volume));
        foreach (var data in plan.Kept)
            result.Add("keep", "volume", data.Name, $"as it is, because {WhyKept(data)}");
        foreach (var service in ListStopped())
            result.Add("stop", "service", service, "until all volumes are replaced");
        result.Problems.Add(ListProblems(mayFail: false));
        if (plan.IsBlocked)
            result.Problems.Add($"no volume of stack {plan.Request.Stack} is replaced, because all of them change "
                + "together; `orc volume backup restore` restores a single one");
        result.Warnings.Add(ListProblems(mayFail: true).Concat(ListGaps()).Concat(ListEarlier()));
        result.Warnings.Add(ListLaterSecrets());
        return result;
    }

    private string DetailOf(PlannedVolume volume)
    {
        var others = volume.Data.WritingStacks.Where(stack => !volume.IsLost && stack != plan.Request.Stack).ToList();
        return $"on {volume.Node!.Hostname} from its backup"
            + (volume.Backup is { } backup ? $" of {TimeOf(backup.AtMs)}" : "")
            + (others.Count > 0 ? $", although stack {string.Join(", ", others)} writes it, too" : "");
    }

    private string WhyKept(DataCopy data) =>
        !plan.Owns(data) ? $"it belongs to {(data.Stack.Length > 0 ? $"stack {data.Stack}" : "no stack")}"
        : !plan.Request.Replaces ? "it is not lost"
        : data.IsShared && plan.State.Cluster!.IsDrill ? "production uses the same files"
        : plan.Request.AtMs > 0 ? "it has no backup from that time"
        : data.Exemption != BackupGap.None ? DataBackups.Describe(data.Exemption)
        : "it has no backup";

    private IEnumerable<string> ListStopped() => Restored.Where(volume => !volume.IsLost).Select(volume => volume.Data)
        .Concat(_switches.SelectMany(each => each.AlsoHeld))
        .SelectMany(data => data.IsShared ? SharedData.UsersOf(plan.State, data.Volume.Name)
            : VolumeNames.Users(plan.State, data.Copy.NodeId, data.Volume.Name))
        .Select(replica => $"{replica.Stack}/{replica.Service}").Distinct().Order(StringComparer.Ordinal);

    private IEnumerable<string> ListProblems(bool mayFail) =>
        from volume in plan.Volumes
        where volume.Problem.Length > 0 && volume.MayFail == mayFail
        select $"volume {volume.Data.Name}: {volume.Problem}";

    private IEnumerable<string> ListGaps() =>
        from volume in Restored
        where volume is { Backup: not null, MayFail: false, Data.Stack.Length: > 0 }
        group volume by volume.Data.Stack into stack
        let ordered = stack.OrderBy(volume => volume.Backup!.AtMs).ToList()
        where ordered[0].Backup!.AtMs != ordered[^1].Backup!.AtMs
        select DescribeGap(stack.Key, ordered);

    private static string DescribeGap(string stack, List<PlannedVolume> ordered)
    {
        var (first, last) = (ordered[0], ordered[^1]);
        return $"the backups of stack {stack} show different moments: {last.Data.Name} was saved "
            + $"{Amount.Time(last.Backup!.AtMs - first.Backup!.AtMs)} after {first.Data.Name}";
    }

    private IEnumerable<string> ListEarlier()
    {
        var ofKept = from data in plan.Kept.Where(plan.Owns)
                     let schedule = _histories.FindEarlier(data)
                     where schedule is not null
                     let done = schedule.Record.Done
                     select (data, new FoundBackup(VolumeSchedules.NameOf(schedule), done.Name, done.AtMs));
        return plan.Volumes.Where(volume => volume.Earlier is not null).Select(volume => (volume.Data, volume.Earlier!))
            .Concat(ofKept).Select(each => DescribeEarlier(each.Item1, each.Item2));
    }

    private IEnumerable<string> ListLaterSecrets() =>
        from volumes in plan.Volumes.Where(volume => volume.Backup is not null).GroupBy(volume => volume.Data.Stack)
        from secret in LastingSecrets.Of(plan.State.Secrets.Values, volumes.Key)
        where volumes.Any(volume => volume.Backup!.AtMs < secret.CreatedMs)
        select $"secret {secret.Name} of stack {secret.Stack} is newer than the backup, so a database may have another "
            + $"password; `orc stack rollback {secret.Stack} --to NUMBER` brings back the value of an earlier apply";

    private static string DescribeEarlier(DataCopy data, FoundBackup backup) =>
        $"volume {data.Name} was made anew at {TimeOf(data.Copy.CreatedMs)}, and its former data is in the backups of "
        + $"{backup.Schedule}; `{BackupHistories.Advise(data.Stack, backup.AtMs)}` takes the stack back to that data";
}
