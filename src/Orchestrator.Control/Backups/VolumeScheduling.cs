using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Lets users schedule backups of a volume. The first backup is made at once, so a wrong setting is refused
/// and changes nothing.</summary>
internal sealed class VolumeScheduling(ReplicatedStore store, Proposals proposals, Leader leader, Func<DataKey> key)
{
    public required PlaceTrials Trials { private get; init; }

    /// <summary>Finds a schedule by the names that a user gives.</summary>
    /// <exception cref="Grpc.Core.RpcException">There is none, or there are several.</exception>
    public static VolumeSchedule Find(ClusterState state, string volume, string node)
    {
        var all = state.Cluster!.VolumeSchedules.Where(s => s.Volume == VolumeLookup.NameOf(state, volume)).ToList();
        // The cluster keeps its schedules for data that is gone, and these must not get in the way.
        if (node.Length == 0 && all.Count > 1 && new SavedData(state) is var saved
            && all.FindAll(each => !each.OfCluster || saved.Find(each) is not null) is [_, ..] present)
            all = present;
        return all.Find(s => s.Node == node) ?? all switch
        {
            [] => throw Refusals.NotFound(
                $"volume '{volume}' has no scheduled backups; `orc volume backup ls` lists the volumes that have some"),
            [var only] when node.Length == 0 => only,
            _ => throw Refusals.Precondition(
                $"volume {volume} has these schedules: {string.Join(", ", all.Select(VolumeSchedules.NameOf))}; write "
                + "one of these names"),
        };
    }

    public static VolumeSchedule WithoutSecrets(VolumeSchedule schedule) => new(schedule) { Secrets = null };

    public async Task<VolumeSchedule> ScheduleAsync(
        ScheduleVolumeRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var asked = request.Schedule ?? new();
        if (asked.Record?.Plan is null)
        {
            var ended = Find(store.State, asked.Volume, asked.Node);
            if (ended.OfCluster && !new SavedData(store.State).Rests(ended))
                throw Refusals.Precondition(
                    $"the schedule of the cluster saves volume {ended.Volume}; x-orc-backup: false leaves it out");
            return await PutAsync(new() { Volume = ended.Volume, Node = ended.Node }, caller, cancellation);
        }
        Drills.Refuse(store.State, "makes no scheduled backups");
        var schedule = Complete(store.State, request);
        if (BackupTimes.ErrorOfNew(schedule.Record.Plan) is { } never)
            throw Refusals.Invalid(never);
        var covering = FindCovering(store.State, schedule);
        if (covering is not null)
            await RefuseDeletionAsync(covering, schedule.Record.Plan, cancellation);
        var (saved, runs) = (new SavedData(store.State, schedule), work.Get<VolumeBackupRuns>());
        if (saved.FindHiddenPart(schedule) is { } hidden)
            throw Refusals.Precondition(
                $"a backup of volume {schedule.Volume} would miss the files of the anonymous volume {hidden.Name}, "
                + "which is mounted within it; schedule that volume first");
        var silent = await Trials.CheckAsync(
            store.State.Cluster!, schedule.Record.Plan, BackupSecrets.Of(schedule, key()), cancellation);
        var group = saved.GroupOf(schedule);
        using var reservation = runs.Reserve(group);
        var reports = await runs.MakeAsync(group, isFirst: true, cancellation);
        if (reports[0][0].Error.Length > 0 && await TryMakeRoomAsync(schedule, reports[0][0], cancellation))
            reports = await runs.MakeAsync(group, isFirst: true, cancellation);
        if (reports[0][0].Error is { Length: > 0 } error)
            throw Refusals.Precondition($"the backups were not scheduled, because the first one failed: {error}");
        (schedule.Record.Done, schedule.Record.Failed) = (reports[0][0], reports[0].ElementAtOrDefault(1));
        schedule.Doubtful &= !schedule.Incremental;
        var answer = await PutAsync(schedule, caller, cancellation);
        await runs.RecordAsync(group.Zip(reports).Skip(1));
        answer.Warnings.Add(silent);
        if (covering is not null)
            answer.Warnings.Add("this takes the place of the cluster's schedule, also for the other volumes of its "
                + "services, because a volume has only one");
        if (saved.ApartFrom(schedule) is [_, ..] apart)
            answer.Warnings.Add(DescribeApart(schedule, apart));
        return answer;
    }

    public async Task<VolumeSchedule> BackupNowAsync(VolumeScheduleName name, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        Drills.Refuse(store.State, "makes no scheduled backups");
        var schedule = Find(store.State, name.Volume, name.Node);
        var (group, runs) = (new SavedData(store.State).GroupOf(schedule), work.Get<VolumeBackupRuns>());
        using var reservation = runs.Reserve(group);
        var report = await runs.MakeAndRecordAsync(group, cancellation);
        return report.Error.Length > 0
            ? throw Refusals.Precondition(
                $"the backup of volume {schedule.Volume} {(report.Bytes > 0 ? "was stored, but" : "failed:")} "
                + report.Error)
            : WithoutSecrets(Find(store.State, schedule.Volume, schedule.Node));
    }

    // A full place takes no first backup, although the lower --keep would free it. With another password or key, the
    // failure may have another cause, so nothing is deleted then.
    private async Task<bool> TryMakeRoomAsync(
        VolumeSchedule schedule, ClusterBackupReport failure, CancellationToken cancellation)
    {
        var (cluster, plan) = (store.State.Cluster!, schedule.Record.Plan);
        var secrets = BackupSecrets.Of(schedule, key());
        if (VolumeSchedules.Find(cluster, schedule.Volume, schedule.Node) is not { } old
            || (old.Record.Failed is null && !BackupPlaces.IsFull(failure.Error))
            || old.Record.Plan.Place != plan.Place
            || (old.Record.Plan.Keep <= plan.Keep && !KeptPeriods.AreFewer(plan, old.Record.Plan))
            || BackupSecrets.Of(old, key()) != secrets)
            return false;
        var lowered = old.Clone();
        // The retention counts a new backup, which does not exist yet.
        lowered.Record.Plan.Keep = plan.Keep + 1;
        (lowered.Record.Plan.KeepWeekly, lowered.Record.Plan.KeepMonthly) = (plan.KeepWeekly, plan.KeepMonthly);
        var retention = new VolumeRetention(cluster, lowered, secrets, proposals.Clock.GetUtcNow())
        {
            // The peers cannot be lowered first, because their backups do not fit either.
            IsUrgent = true,
            Peers = KeptPeriods.AreFewer(plan, old.Record.Plan) ? [] : KeptPeriods.PeersOf(store.State, schedule),
        };
        await PlaceCalls.RunAsync(plan.Place, async stop =>
        {
            using var place = BackupPlaces.Open(plan, secrets);
            await retention.PruneAsync(place, "", isGood: true, stop);
            return true;
        }, cancellation);
        return true;
    }

    // Users expect a further schedule, but this one takes over the backups of the cluster's schedule.
    private async Task RefuseDeletionAsync(VolumeSchedule covering, BackupPlan plan, CancellationToken cancellation)
    {
        var earlier = covering.Record.Plan;
        if (plan.Place.TrimEnd('/') != earlier.Place.TrimEnd('/') || plan.Keep >= earlier.Keep)
            return;
        using var search = new BackupSearch(store.State.Cluster!, key(), proposals.Clock.GetUtcNow());
        if ((await search.ListAsync(covering, cancellation)).Names.Count >= plan.Keep)
            throw Refusals.Precondition(
                $"--keep {plan.Keep} would delete backups that the cluster's schedule has made, because a volume has "
                + $"only one schedule; if you mean that, begin with --keep {earlier.Keep}, and lower it afterwards");
    }

    private static string DescribeApart(VolumeSchedule schedule, List<DataCopy> apart) =>
        $"the services of volume {VolumeSchedules.NameOf(schedule)} also write to "
        + $"{string.Join(", ", apart.Select(data => data.Name))}, and a database cannot start from files of different "
        + "moments; schedule all of them with the same --at, so that they are saved together";

    private VolumeSchedule Complete(ClusterState state, ScheduleVolumeRequest request)
    {
        var schedule = new VolumeSchedule(request.Schedule) { Record = new() { Plan = request.Schedule.Record.Plan } };
        (schedule.OfCluster, schedule.Record.Plan.Everything, schedule.Record.Plan.Incremental) = (false, false, false);
        schedule.Warnings.Clear();
        (schedule.Volume, schedule.Node) = NamesOf(state, schedule);
        var covering = FindCovering(state, schedule);
        var old = VolumeSchedules.Find(state.Cluster!, schedule.Volume, schedule.Node) ?? covering;
        schedule.Doubtful = old?.Doubtful ?? false;
        schedule.EarlierPlaces.Clear();
        if (old is not null)
            schedule.EarlierPlaces.Add(old.EarlierPlaces.Prepend(old.Record.Plan));
        (schedule.StoredVolume, schedule.StoredNode) = old is { OfCluster: true, StoredVolume: "" }
            ? (old.Volume, old.Node) : (old?.StoredVolume ?? "", old?.StoredNode ?? "");
        var secrets = new BackupSecrets(request.Password, request.AccessKey, request.SecretKey)
        {
            SessionToken = request.SessionToken,
        }.Or(BackupSecrets.Of(old, key()));
        KeptPeriods.Inherit(schedule.Record.Plan, old?.Record.Plan);
        if ((VolumeSchedules.Error(schedule, state.Cluster!) ?? secrets.Error
            ?? PlanLevel.Error(schedule.Record.Plan, state.Cluster!)) is { } error)
            throw Refusals.Invalid(error);
        schedule.Secrets = secrets.Seal(key(), schedule.Volume);
        return schedule;
    }

    // The new schedule continues the backups of that one.
    private static VolumeSchedule? FindCovering(ClusterState state, VolumeSchedule schedule) =>
        new SavedData(state, schedule).Find(schedule) is { } data
        && VolumeSchedules.Find(state.Cluster!, data.Volume.Name, data.Hostname) is { OfCluster: true } covering
            ? covering : null;

    private static (string Volume, string Node) NamesOf(ClusterState state, VolumeSchedule asked)
    {
        if (VolumeLookup.FindShared(state, asked.Volume, asked.Node) is { } shared)
            return (shared.Volume.Name, "");
        var volume = VolumeLookup.Volume(state, asked.Volume);
        if (asked.Node.Length == 0 && volume.Copies.Where(c => !c.LeftBehind).ToList() is { Count: > 1 } copies)
            throw Refusals.Precondition(
                $"volume {volume.Name} has different files on {VolumeLookup.Nodes(state, copies)}; schedule each of "
                + $"them as {volume.Name}@NODE");
        return (volume.Name,
            asked.Node.Length == 0 ? "" : VolumeLookup.Copy(state, volume.Name, asked.Node).Node.Hostname);
    }

    private async Task<VolumeSchedule> PutAsync(VolumeSchedule schedule, Caller caller, CancellationToken cancellation)
    {
        var result = await proposals.ProposeAsync(
            new Operation { PutVolumeSchedule = schedule }, "", caller.Actor, cancellation);
        return result.Refusal is null ? WithoutSecrets(schedule) : throw Refusals.Of(result.Refusal);
    }
}
