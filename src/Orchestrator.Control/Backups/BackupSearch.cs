using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Control.Backups;

/// <summary>Finds the backups for a restore. They can be read until this object is disposed.</summary>
internal sealed class BackupSearch(Cluster cluster, DataKey? key, DateTimeOffset now) : IDisposable
{
    private readonly Dictionary<VolumeSchedule, (ScheduleFiles Files, List<string> Names)> _listed = [];
    private readonly List<ScheduleFiles> _opened = [];

    /// <inheritdoc cref="IncrementalBackup.RecordDoubt"/>
    public Func<VolumeSchedule, Task> RecordDoubt { private get; init; } = _ => Task.CompletedTask;

    /// <summary>Returns the schedules of the removed volumes of a name.</summary>
    public Func<string, IEnumerable<VolumeSchedule>> EndedOf { private get; init; } = _ => [];

    /// <summary>Tells users about newer backups and other volumes that the search has left out.</summary>
    public List<string> Warnings { get; } = [];

    public async Task<(ScheduleFiles Files, List<string> Names)> ListAsync(
        VolumeSchedule schedule, CancellationToken cancellation)
    {
        if (_listed.TryGetValue(schedule, out var known))
            return known;
        var files = new ScheduleFiles(cluster, schedule, key) { RecordDoubt = RecordDoubt };
        _opened.Add(files);
        return _listed[schedule] = (files, await files.ListAsync(now, cancellation));
    }

    /// <summary>Lists the backups in the places that the schedule has had before. Such a place may be gone, so its
    /// failure hides only its own backups.</summary>
    public async Task<List<StoredPart>> ListEarlierAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        var parts = new List<StoredPart>();
        foreach (var plan in schedule.EarlierPlaces)
            try
            {
                var earlier = new VolumeSchedule(schedule) { Record = new BackupRecord { Plan = plan } };
                var (files, names) = await ListAsync(earlier, cancellation);
                parts.AddRange(names.Select(name => new StoredPart(files, name) { IsInEarlierPlace = true }));
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
            {
                Warnings.Add($"the earlier place of the backups is left out: {e.Status.Detail}");
            }
        return parts;
    }

    /// <summary>Lists the backups of this cluster in all places of a schedule, newest first.</summary>
    public async Task<List<StoredPart>> ListOwnAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        var (files, names) = await ListAsync(schedule, cancellation);
        var earlier = await ListEarlierAsync(schedule, cancellation);
        return
        [
            .. names.Select(name => new StoredPart(files, name)).Concat(earlier)
                .Where(part => part.Name == schedule.Record.Done?.Name || files.Names.IsOfLine(part.Name, cluster))
                .OrderByDescending(part => part.AtMs),
        ];
    }

    /// <summary>Lists the backups of the removed volumes that had the name of this one, newest first. Their failures
    /// must not keep the present backups from being used.</summary>
    public async Task<List<StoredPart>> ListFormerAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        var parts = new List<StoredPart>();
        foreach (var ended in EndedOf(schedule.Volume).Where(each => each.Node != schedule.Node))
            try
            {
                parts.AddRange(await ListOwnAsync(ended, cancellation));
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
            {
                Warnings.Add($"the backups of {VolumeSchedules.NameOf(ended)} are left out: {e.Status.Detail}");
            }
        return [.. parts.OrderByDescending(part => part.AtMs)];
    }

    /// <summary>Returns the newest backup from before a volume was made, if the chosen one is from afterwards.
    /// </summary>
    public async Task<StoredPart?> FindBeforeAsync(StoredPart chosen, long createdMs, CancellationToken cancellation)
    {
        // A name has whole seconds.
        bool IsBefore(StoredPart part) => part.AtMs / 1000 < createdMs / 1000;
        if (IsBefore(chosen))
            return null;
        var own = chosen.IsInEarlierPlace ? [] : (await ListAsync(chosen.Schedule, cancellation)).Names
            .Where(name => chosen.Files.Names.IsOfLine(name, cluster)).Select(name => chosen with { Name = name });
        var former = await ListFormerAsync(chosen.Schedule, cancellation);
        return own.Concat(former).Where(IsBefore).MaxBy(part => part.AtMs);
    }

    /// <summary>Returns the name of the backup that is nearest to a time, or an empty text if there is none.</summary>
    public async Task<string> FindNearestAsync(VolumeSchedule schedule, long timeMs, CancellationToken cancellation)
    {
        var (files, names) = await ListAsync(schedule, cancellation);
        var own = names.FindAll(name => files.Names.IsOfLine(name, cluster));
        var nearest = own.MinBy(name => Math.Abs(TimeMsOf(name) - timeMs)) ?? "";
        if (own.Count > 0 && own[0] != nearest)
            Warnings.Add($"the newer backup {own[0]} is not used, because you have chosen an older state");
        return nearest;
    }

    /// <summary>Finds the backup with the wanted name. Without a name, it is the newest one of this cluster.</summary>
    /// <exception cref="RpcException">There is none, or the place has failed.</exception>
    public async Task<StoredPart> FindAloneAsync(
        VolumeSchedule schedule, string wanted, CancellationToken cancellation) =>
        (await ListCandidatesAsync(schedule, wanted, cancellation))[0];

    /// <summary>Finds a backup that the state names.</summary>
    /// <param name="schedule">A text such as "shop_data@worker-2". A move of the volume may have changed it since.
    /// </param>
    public Task<StoredPart> FindNamedAsync(string schedule, string backup, CancellationToken cancellation) =>
        FindAloneAsync(
            FindSchedule(backup)
                ?? cluster.VolumeSchedules.FirstOrDefault(each => VolumeSchedules.NameOf(each) == schedule)
                ?? throw Refusals.NotFound($"the schedule of {schedule} has ended, so {backup} cannot be read"),
            backup, cancellation);

    /// <summary>Finds a backup like <see cref="FindAloneAsync"/>, followed by those that were made with it.</summary>
    public async Task<List<StoredPart>> FindTogetherAsync(
        VolumeSchedule schedule, string wanted, CancellationToken cancellation)
    {
        foreach (var first in await ListCandidatesAsync(schedule, wanted, cancellation))
        {
            var (parts, missing) = await CollectAsync(first, cancellation);
            if (missing is null)
                return parts;
            // A server that is lost during a backup leaves a part of it, and has never reported that as good.
            if (wanted.Length > 0 || TimeMsOf(first.Name) <= schedule.Record.Done?.AtMs)
                throw Refusals.NotFound(
                    $"{first.Name} was made together with {missing}, which is missing; {AdviseAnother(schedule)}");
            Warnings.Add($"the newer backup {first.Name} is left out, because it lacks {missing}");
        }
        throw Refusals.NotFound($"{schedule.Record.Plan.Place} has no complete backup of volume {schedule.Volume}");
    }

    public void Dispose() => _opened.ForEach(files => files.Dispose());

    private async Task<List<StoredPart>> ListCandidatesAsync(
        VolumeSchedule schedule, string wanted, CancellationToken cancellation)
    {
        var (files, names) = await ListAsync(schedule, cancellation);
        var found = wanted.Length > 0 ? names.FindAll(name => name == wanted) : KeepOwn(files, names);
        if (found.Count > 0)
            return found.ConvertAll(name => new StoredPart(files, name));
        var earlier = (await ListEarlierAsync(schedule, cancellation)).FindAll(
            part => wanted.Length > 0 ? part.Name == wanted : files.Names.IsOfLine(part.Name, cluster));
        if (earlier.Count == 0 && wanted.Length > 0)
            earlier = (await ListFormerAsync(schedule, cancellation)).FindAll(part => part.Name == wanted);
        return earlier.Count > 0 ? earlier : throw Refusals.NotFound(
            $"{schedule.Record.Plan.Place} has no backup {wanted}".TrimEnd()
            + $" of volume {schedule.Volume}; `orc volume backup ls {schedule.Volume}` lists the backups");
    }

    private List<string> KeepOwn(ScheduleFiles files, List<string> names)
    {
        var (schedule, last) = (files.Schedule, files.Schedule.Record.Done?.Name ?? "");
        // A cluster that an earlier release has restored knows of its ancestor only by the last backup.
        var own = names.FindAll(name => name == last || files.Names.IsOfLine(name, cluster));
        if (own.Count == 0 && names.Count > 0)
            throw Refusals.Precondition(
                $"only another cluster has made backups of volume {schedule.Volume}, such as {names[0]}; "
                + AdviseAnother(schedule));
        if (own.Count > 0 && files.Names.IsBackup(last) && !own.Contains(last) && TimeMsOf(own[0]) < TimeMsOf(last))
            throw Refusals.NotFound(
                $"the last backup of volume {schedule.Volume}, {last}, is missing; {AdviseAnother(schedule)}");
        if (own.Count > 0 && own[0] != names[0])
            Warnings.Add($"the newer backup {names[0]} is left out, because another cluster has made it");
        return own;
    }

    private async Task<(List<StoredPart> Parts, string? Missing)> CollectAsync(
        StoredPart first, CancellationToken cancellation)
    {
        List<StoredPart> parts = [first];
        foreach (var name in await first.Files.ReadTogetherAsync(first.Name, cancellation))
        {
            if (FindSchedule(name) is not { } schedule)
            {
                Warnings.Add($"{name} was made at the same moment, but is left out, because its schedule has ended");
                continue;
            }
            var (files, names) = await ListAsync(schedule, cancellation);
            var part = names.Contains(name) ? new StoredPart(files, name)
                : (await ListEarlierAsync(schedule, cancellation)).Find(earlier => earlier.Name == name);
            if (part is null)
                return (parts, name);
            parts.Add(part);
        }
        return (parts, null);
    }

    private VolumeSchedule? FindSchedule(string backup) =>
        cluster.VolumeSchedules.FirstOrDefault(each => BackupNames.OfVolume(each, cluster).IsBackup(backup));

    private static long TimeMsOf(string name) => BackupNames.TimeOf(name).ToUnixTimeMilliseconds();

    private static string AdviseAnother(VolumeSchedule schedule) =>
        $"choose one from `orc volume backup ls {VolumeSchedules.NameOf(schedule)}`, and give its name to `orc volume "
        + "backup restore`";
}
