using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Brings back the data that was saved before a release, in the change that brings back its programs.
/// </summary>
internal sealed class SavedDataReturn(ServerParts parts, LeaderWork work, string stack, SavedMoment moment)
{
    private const string StopReason = "its data is being restored";

    private static readonly TimeSpan StopMargin = TimeSpan.FromSeconds(30);

    private ClusterState State => work.Store.State;

    /// <summary>Returns the operations that start the services which a rollback has stopped, and not completed.
    /// </summary>
    public static IEnumerable<Operation> FindStarts(ClusterState state, Func<string, bool> counts) =>
        from service in state.Services.Values
        where service is { Removing: false, StopReason: StopReason } && counts(service.Stack)
        group service.Name by service.Stack into stopped
        select new Operation { SwitchStack = new SwitchStack { Name = stopped.Key, Services = { stopped } } };

    /// <param name="rollback">The operations that return the programs.</param>
    public async Task<PassedChange> RunAsync(
        IEnumerable<Operation> rollback, Consent consent, Actor actor, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        using var search = new BackupSearch(State.Cluster!, work.Key(), work.Clock.GetUtcNow());
        var incoming = new List<IncomingVolume>();
        foreach (var saved in moment.Save.Volumes)
            incoming.Add(await FindAsync(saved, search, stop.Token));
        var note = new NoteSave
        {
            Stack = stack, Number = moment.Release.Number, Save = new DataSave(moment.Save) { IsRestored = true },
        };
        var changes = new VolumeProposals(parts.Proposals, work, actor) { Consent = consent };
        try
        {
            await new VolumeSwitch(work, changes)
            {
                AlsoChanged = [new Operation { NoteSave = note }, .. rollback], StopOthers = StopAsync,
            }.RunAsync(incoming, stops: true, stop.Token);
            return changes.Last!;
        }
        finally
        {
            if (FindStarts(State, name => name == stack).ToList() is [_, ..] starts)
                await work.Proposals.ProposeAsync(starts, work.Lost);
        }
    }

    private async Task<IncomingVolume> FindAsync(SavedVolume saved, BackupSearch search, CancellationToken stop)
    {
        var (place, progress) = (PlaceOf(saved), TransferProgress.Unwatched());
        PathTransfers.Check(State, place.Volume, place.Replaces, place.Node);
        if (saved.Backup.Length > 0)
        {
            var part = await search.FindNamedAsync(saved.Schedule, saved.Backup, stop);
            return new TarUpload(work, part.ToTar(place, stop), progress).ToIncoming();
        }
        var read = new VolumeCall { Name = saved.Name, Snapshot = saved.Snapshot, ReplacedId = saved.ReplacedId };
        var holder = saved.Snapshot.Length > 0 ? await FindHolderAsync(saved, place.Node, stop)
            : State.Nodes.GetValueOrDefault(saved.NodeId);
        return new KeptFiles(read, holder ?? throw Refusals.NotFound(
            $"no connected node has the saved files of volume {saved.Name} any more"), place, moment.Save.AtMs)
            .ToIncoming(work, progress);
    }

    // The volume may have moved since. The node matters only if replicas on several nodes have their own copies.
    private RestorePlace PlaceOf(SavedVolume saved)
    {
        var copies = State.Volumes.GetValueOrDefault(saved.Name)?.Copies.Count(copy => !copy.LeftBehind);
        return RestorePlace.Of(State, saved.Name, copies > 1 ? saved.NodeId : "", "");
    }

    private async Task<Node?> FindHolderAsync(SavedVolume saved, Node near, CancellationToken stop) =>
        (await new SnapshotCatalog(parts.Store, parts.Leader).FindAsync(saved.Name, stop))
        .Where(found => found.Snapshot.Name == saved.Snapshot).Select(found => found.Node)
        .MinBy(node => node.Id != near.Id);

    private async Task StopAsync(CancellationToken stop)
    {
        var running = State.Services.Values.Where(each => each.Stack == stack && !each.Removing && !each.Stopped);
        var turn = new SwitchStack
        {
            Name = stack, Stopped = true, Reason = StopReason, Services = { running.Select(service => service.Name) },
        };
        if (turn.Services.Count > 0)
            await new VolumeProposals(parts.Proposals, work, Actors.Leader)
                .ProposeAsync(new Operation { SwitchStack = turn });
        var graceMs = Running(State).Sum(replica => State.DrainMsOf(replica) + StableIdentity.GraceMs(replica.Spec));
        using var limit = new TimeLimit(StopMargin + TimeSpan.FromMilliseconds(graceMs), stop);
        for (var state = State; Running(state).FirstOrDefault() is { } left;)
            try
            {
                state = await work.Store.WaitForRevisionAfterAsync(state.Revision, limit.Token);
            }
            catch (OperationCanceledException) when (limit.IsExpired)
            {
                throw Refusals.Precondition($"{left.Service}.{left.Slot} did not stop, so nothing was changed");
            }
    }

    private IEnumerable<Replica> Running(ClusterState state) => state.Services.Values
        .Where(service => service.Stack == stack).SelectMany(service => state.ReplicasOf(service.Id).All)
        .Where(replica => replica.IsLive() && replica.IsPlaced());
}
