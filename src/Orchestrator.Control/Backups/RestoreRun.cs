using Grpc.Core;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>This class carries out the plan of <c>orc cluster restore</c>. It reports each switch that fails, and goes
/// on with the others.</summary>
internal sealed class RestoreRun(
    LeaderWork work, VolumeProposals changes, RestorePlan plan, IServerStreamWriter<RestoreStep> responses)
{
    public RestoreResult Result { get; } = new RestoreResult();

    private ClusterState State => work.Store.State;

    private LostData Data => new LostData(State, plan.Request.Stack);

    public async Task RestoreContentAsync(ContentRestore content, CancellationToken cancellation)
    {
        foreach (var manifest in plan.Content)
        {
            var subject = RegistryData.Describe(State, manifest);
            var progress = RestoreSteps.Of(responses, subject);
            // An image that no service runs must not make each later restore fail.
            var reports = RegistryData.IsInUse(State, manifest) ? Result.Problems : Result.Warnings;
            await TryAsync(why => reports.Add($"{subject}: {why}; an apply or a push brings it again"), async () =>
            {
                await changes.ProposeAsync(await content.RunAsync(State, manifest, progress, cancellation));
                await progress.EndAsync("is back", new VolumeSum(), "", cancellation);
            });
        }
    }

    public async Task RestoreVolumesAsync(PlannedBackups backups, CancellationToken cancellation)
    {
        foreach (var step in plan.ListSwitches())
        {
            var reports = step.MayFail ? Result.Warnings : Result.Problems;
            await TryAsync(
                reason => reports.Add($"volume {step.Names}: {reason}"),
                () => SwitchAsync(step, backups, cancellation));
        }
        Result.Warnings.Add(Data.DescribeFound().Concat(Data.DescribeUnused()).Concat(Data.DescribeShared()));
    }

    /// <summary>Names the backups that no volume of the state claims. The cluster remembers the later ones, so that an
    /// apply does not begin their volumes empty.</summary>
    public Task NameUnusedAsync(BackupSecrets secrets, CancellationToken cancellation) =>
        TryAsync(reason => Result.Warnings.Add($"the place may have further backups: {reason}"), async () =>
        {
            var unused = await UnusedBackups.FindAsync(State.Cluster!, secrets, cancellation);
            Result.Warnings.Add(UnusedBackups.Describe(unused));
            var later = unused.FindAll(name => UnusedBackups.IsLater(State.Cluster!, name));
            if (later.Count > 0)
                await changes.ProposeAsync(new Operation { EndRestoreWait = new() { UnknownBackups = { later } } });
        });

    public async Task StartStacksAsync()
    {
        var complete = Data.Complete;
        if (complete.Intersect(State.Cluster!.WaitingStacks).ToList() is [_, ..] waiting)
            await changes.ProposeAsync(new Operation { EndRestoreWait = new EndRestoreWait { Stacks = { waiting } } });
        Result.Stacks.Add(complete.Where(State.Stacks.ContainsKey));
        Result.Revision = State.Revision;
    }

    private async Task SwitchAsync(RestoreSwitch step, PlannedBackups backups, CancellationToken cancellation)
    {
        var sets = step.Volumes.GroupBy(volume => volume.Set).Select(set =>
        {
            var progress = RestoreSteps.Of(responses, $"volume {set.First().Data.Name}");
            var tars = set.Select(volume => TarOf(volume, backups.PartOf(volume), cancellation)).ToList();
            return (Progress: progress, Tars: tars, set.First().Backup!.AtMs);
        }).ToList();
        var restore = new VolumeSwitch(work, changes)
        {
            AlsoHeld =
            [
                .. step.AlsoHeld.Select(data => new HeldCopy(
                    data.Volume.Name, VolumeLookup.NodeOf(State, data.Copy), "waits for the restore of its stack")),
            ],
        };
        var all = sets.SelectMany(set => set.Tars).ToList();
        var incoming = sets.SelectMany(
            set => set.Tars, (set, tar) => new TarUpload(work, tar, set.Progress).ToIncoming());
        var sums = await restore.RunAsync([.. incoming], plan.Request.Replaces, cancellation);
        await CountAsync([.. step.Volumes.Select(backups.PartOf)]);
        foreach (var (progress, tars, atMs) in sets)
            await progress.EndAsync(
                $"{RestoredTar.Describe(tars)}, with the files of {RestorePlanText.TimeOf(atMs)}",
                sums[all.IndexOf(tars[0])], "", cancellation);
    }

    // The restored state is older than the backups that it has led to.
    private async Task CountAsync(List<StoredPart> parts)
    {
        var reports = from part in parts
                      let madeMs = BackupNames.TimeOf(part.Name).ToUnixTimeMilliseconds()
                      where madeMs > (part.Schedule.Record.Done?.AtMs ?? 0) && !part.IsInEarlierPlace
                      let used = new ClusterBackupReport { Name = part.Name, AtMs = madeMs }
                      from schedule in State.Cluster!.VolumeSchedules
                      where BackupNames.OfVolume(schedule, State.Cluster!).IsBackup(part.Name)
                      select VolumeSchedules.Report(schedule, used);
        if (reports.ToList() is [_, ..] operations)
            await changes.ProposeAsync(operations);
    }

    private RestoredTar TarOf(PlannedVolume volume, StoredPart part, CancellationToken cancellation)
    {
        var (data, node) = (volume.Data, volume.Node!);
        var place = RestorePlace.For(State, data.Volume.Name, node, VolumeLookup.NodeOf(State, data.Copy));
        PathTransfers.Check(State, place.Volume, place.Replaces, node);
        return part.ToTar(place, cancellation);
    }

    private static async Task TryAsync(Action<string> report, Func<Task> restore)
    {
        try
        {
            await restore();
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            report(e.Status.Detail);
        }
    }
}
