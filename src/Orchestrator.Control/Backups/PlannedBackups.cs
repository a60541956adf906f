using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Planning;

namespace Orchestrator.Control.Backups;

/// <summary>Looks into the places of the backups, and gives each volume of a plan its backup or its problem.</summary>
internal sealed class PlannedBackups(RestorePlan plan, BackupSearch search)
{
    private readonly List<PlannedVolume> _volumes = [.. plan.Volumes];
    private readonly Dictionary<string, StoredPart> _parts = [];
    private readonly HashSet<long> _commonMs = [];
    private readonly SavedData _saved = new SavedData(plan.State);

    public StoredPart PartOf(PlannedVolume volume) => _parts[volume.Backup!.Name];

    public async Task<RestorePlan> CompleteAsync(CancellationToken cancellation)
    {
        for (var index = 0; index < _volumes.Count; index++)
            try
            {
                if (_volumes[index] is { Problem: "", Backup: null })
                    await FindSetAsync(index, cancellation);
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
            {
                _volumes[index] = _volumes[index] with { Problem = e.Status.Detail };
            }
        return _volumes.Where(volume => volume is { Problem: "", Backup: null })
            .Aggregate(plan with { Volumes = _volumes }, (rest, volume) => rest.Keep(volume));
    }

    private async Task FindSetAsync(int index, CancellationToken cancellation)
    {
        var first = _volumes[index];
        if (await ChooseAsync(first, cancellation) is not var (schedule, wanted))
            return;
        var common = await FindCommonAsync(first, schedule, cancellation);
        var parts = await search.FindTogetherAsync(schedule, common ?? wanted, cancellation);
        var members = parts.Skip(1).Select(part => (Part: part, Index: IndexOf(part, first))).ToList();
        if (members.Find(each => each.Index >= 0 && _volumes[each.Index].Problem != "") is { Part: not null } failed)
            throw Refusals.Precondition(
                $"it waits for {_volumes[failed.Index].Data.Name}, because both must show the same moment");
        foreach (var (part, at) in members.Prepend((parts[0], index)))
            if (at >= 0 && _volumes[at].Backup is null)
                _volumes[at] = await AssignAsync(_volumes[at] with { Set = first.Set }, part, cancellation);
            else
                search.Warnings.Add($"volume {part.Schedule.Volume} is not restored together with {first.Data.Name}");
    }

    /// <returns>An empty name means the newest backup. Null means that the volume is younger than the wanted time.
    /// </returns>
    private async Task<(VolumeSchedule, string)?> ChooseAsync(PlannedVolume volume, CancellationToken cancellation)
    {
        if (plan.Request.AtMs > 0)
            return await ChooseByTimeAsync(volume, plan.Request.AtMs, cancellation);
        var schedule = volume.Histories[0];
        return plan.State.Cluster is { Ancestors: [.., { IsOlder: true } chosenState] } cluster
            && cluster.WaitingStacks.Contains(volume.Data.Volume.Stack)
            ? (schedule, await search.FindNearestAsync(schedule, chosenState.StateMs, cancellation)) : (schedule, "");
    }

    /// <returns>The name of an earlier backup, if the stack's other volumes lack the moment of the newest.</returns>
    private async Task<string?> FindCommonAsync(
        PlannedVolume volume, VolumeSchedule schedule, CancellationToken cancellation)
    {
        // Volumes of a waiting stack that are back already have got that moment from an interrupted run.
        var waits = plan.State.Cluster!.WaitingStacks.Contains(volume.Data.Stack);
        if (waits && plan.Request.AtMs == 0 && plan.State.Cluster.Ancestors is [.., { IsOlder: true }])
            return null;
        var histories = new List<List<StoredPart>> { await ListUpToAsync(schedule, cancellation) };
        foreach (var peer in _saved.RestoredWith(schedule))
            if ((waits && !peer.IsShared) || _volumes.Exists(each => each.Histories.Contains(peer.Schedule)))
                histories.Add(await ListUpToAsync(peer.Schedule!, cancellation));
        var commonMs = CommonMoment.FindLast(histories.Select(parts => parts.ConvertAll(part => part.AtMs)));
        if (histories[0].FindIndex(part => part.AtMs == commonMs) is not (> 0 and var index))
            return null;
        _commonMs.Add(commonMs!.Value);
        return histories[0][index].Name;
    }

    // The failure of a place becomes the problem of its own volume.
    private async Task<List<StoredPart>> ListUpToAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        try
        {
            var all = await search.ListOwnAsync(schedule, cancellation);
            return plan.Request.AtMs == 0 ? all : all.FindAll(part => part.AtMs <= plan.Request.AtMs);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            return [];
        }
    }

    // A volume that existed at that time must get its own files, and not those of another replica.
    private async Task<(VolumeSchedule, string)?> ChooseByTimeAsync(
        PlannedVolume volume, long atMs, CancellationToken cancellation)
    {
        var existed = volume.Data.Copy.CreatedMs <= atMs;
        var found = new List<(VolumeSchedule Schedule, StoredPart Part)>();
        var histories = volume.Histories
            .Where(each => !IsTaken(each) && (!existed || each.Equals(volume.Data.Schedule)));
        foreach (var schedule in histories)
            if ((await search.ListOwnAsync(schedule, cancellation)).Find(each => each.AtMs <= atMs) is { } part)
                found.Add((schedule, part));
        if (found.Count > 0 && found.MaxBy(each => each.Part.AtMs) is var newest)
            return (newest.Schedule, newest.Part.Name);
        return !volume.IsLost && (!existed || volume.Data.Schedule is null) ? null : throw Refusals.NotFound(
            $"it has no backup from {RestorePlanText.TimeOf(atMs)} or before; `orc volume backup ls "
            + $"{volume.Data.Name}` lists its backups");
    }

    private bool IsTaken(VolumeSchedule schedule) =>
        _volumes.Exists(volume => volume.Backup?.Schedule == VolumeSchedules.NameOf(schedule));

    // Removed volumes of one set may have been made anew on different nodes.
    private int IndexOf(StoredPart part, PlannedVolume first)
    {
        bool Fits(PlannedVolume volume) =>
            volume.Histories.Any(each => VolumeSchedules.NameOf(each) == VolumeSchedules.NameOf(part.Schedule));
        var near = _volumes.FindIndex(volume => Fits(volume) && volume.Data.Copy.NodeId == first.Data.Copy.NodeId);
        return near >= 0 || plan.Request.AtMs == 0 ? near : _volumes.FindIndex(Fits);
    }

    private async Task<PlannedVolume> AssignAsync(PlannedVolume volume, StoredPart part, CancellationToken cancellation)
    {
        _parts[part.Name] = part;
        if (_commonMs.Contains(part.AtMs)
            && await ListUpToAsync(part.Schedule, cancellation) is [var newest, ..] && newest.AtMs > part.AtMs)
            search.Warnings.Add(
                $"volume {volume.Data.Name} has a backup that is {Amount.Time(newest.AtMs - part.AtMs)} newer than the "
                + "last common moment of its stack; `orc volume backup restore "
                + $"{VolumeSchedules.NameOf(part.Schedule)} {newest.Name} --alone --stop` takes that one");
        var earlier = plan.Request.AtMs > 0 ? null
            : await search.FindBeforeAsync(part, volume.Data.Copy.CreatedMs, cancellation);
        return volume with
        {
            Backup = Describe(part),
            Earlier = earlier is null ? null : Describe(earlier),
        };
    }

    private static FoundBackup Describe(StoredPart part) =>
        new FoundBackup(VolumeSchedules.NameOf(part.Schedule), part.Name, part.AtMs);
}
