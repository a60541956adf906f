using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Saves the data of a stack before a release may convert it.</summary>
internal sealed class StackSaver(LeaderWork work, string stack)
{
    private const int MaxIdLength = 64;

    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);
    private readonly DataSave _save = new DataSave { AtMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds() };

    private ClusterState State => work.Store.State;

    public static string Describe(string stack, DataSave save) =>
        $"saved {DataSaves.Describe(save)}; {DataSaves.CommandFor(stack)} returns to this moment";

    /// <summary>Returns the operation that follows the release in its change. Earlier servers do not know it.</summary>
    public static IEnumerable<Operation> NoteOf(ClusterState state, string stack, DataSave? save) =>
        save is null || state.FormatLevel < FormatLevel.Eighth ? []
            : [new Operation { NoteSave = new NoteSave { Stack = stack, Save = save } }];

    /// <returns>Null if the stack has no data.</returns>
    /// <exception cref="Grpc.Core.RpcException">Some data cannot be saved in any way.</exception>
    public async Task<DataSave?> SaveAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        var plans = SavePlan.Of(State, stack);
        // Backups of one round show one moment, and so do the copies of one node.
        foreach (var alike in plans.GroupBy(plan => (HasStandby: plan.Standby is not null, plan.Schedules.Count > 0)))
        {
            var open = new List<SavePlan>();
            foreach (var plan in alike)
                if (!await TrySnapshotAsync(plan, stop.Token))
                    open.Add(plan);
            await TryBackupsAsync(open, stop.Token);
            foreach (var onNode in open.SelectMany(plan => plan.Data).GroupBy(data => data.Copy.NodeId))
                await CopyToTrashAsync([.. onNode], stop.Token);
        }
        return plans.Count > 0 ? _save : null;
    }

    private async Task<bool> TrySnapshotAsync(SavePlan plan, CancellationToken stop)
    {
        if (plan.Standby is not { } group || await new FreshSnapshot(work, group).AwaitAsync(stop) is not { } snapshot)
            return false;
        _save.Volumes.Add(plan.Data.Select(data => new SavedVolume(VolumeOf(data)) { Snapshot = snapshot }));
        return true;
    }

    /// <summary>Takes the plans out of the list whose backups succeed.</summary>
    private async Task TryBackupsAsync(List<SavePlan> open, CancellationToken stop)
    {
        var sinceMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var names = open.SelectMany(plan => plan.Schedules).Select(VolumeSchedules.NameOf).ToHashSet();
        if (names.Count == 0)
            return;
        await work.Get<VolumeBackupLoop>().SaveAsync(each => names.Contains(VolumeSchedules.NameOf(each)), stop);
        SavedVolume? FindBackup(DataCopy data) =>
            VolumeSchedules.Find(State.Cluster!, data.Schedule!.Volume, data.Schedule.Node) is { } schedule
            && schedule.Record.Done is { } done && done.AtMs >= sinceMs
                ? new SavedVolume(VolumeOf(data)) { Schedule = VolumeSchedules.NameOf(schedule), Backup = done.Name }
                : null;
        foreach (var plan in open.FindAll(plan => plan.Schedules.Count > 0))
        {
            var made = plan.Data.Select(FindBackup).OfType<SavedVolume>().ToList();
            if (made.Count < plan.Data.Count)
                continue;
            _save.Volumes.Add(made);
            open.Remove(plan);
        }
    }

    private async Task CopyToTrashAsync(List<DataCopy> all, CancellationToken stop)
    {
        var node = VolumeLookup.NodeOf(State, all[0].Copy);
        using var transfer = work.Get<RunningTransfers>().Begin(State);
        var orders = all.ConvertAll(data => new CopiedVolume
        {
            Name = data.Volume.Name, Arrival = data.Copy.Arrival, NewArrival = transfer.NewArrival(),
        });
        if (node.Description?.ReachesVolumes != true)
            throw Refusals.Precondition($"volume {all[0].Name} is on {node.Hostname}, whose agent cannot keep a copy");
        var copy = new VolumeCall { Verb = VolumeVerb.VolumeCopy, Copied = { orders } };
        if (!(await _streams.AskAsync(node, copy, stop)).Copied)
            throw Refusals.Precondition($"node {node.Hostname} stopped answering before it was done");
        foreach (var (data, order) in all.Zip(orders))
        {
            work.Get<AwaitedFiles>().Add(node.Id, order.Name, ReplacedCatalog.Count(work, node.Id, order.Name));
            var keep = new VolumeCall
            {
                Name = order.Name, Verb = VolumeVerb.VolumeKeepArrival, Arrival = order.NewArrival,
            };
            var id = ShortText.Line((await _streams.AskAsync(node, keep, stop)).ReplacedId, MaxIdLength);
            _save.Volumes.Add(new SavedVolume(VolumeOf(data)) { ReplacedId = id });
        }
    }

    private static SavedVolume VolumeOf(DataCopy data) =>
        new SavedVolume { Name = data.Volume.Name, NodeId = data.Copy.NodeId };
}
