using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Lists volumes with their nodes and users, and removes unused ones.</summary>
internal sealed class VolumeList(ReplicatedStore store, Proposals proposals, Leader leader)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10), s_removal = TimeSpan.FromMinutes(2);

    public async Task<ListClusterVolumesResponse> ListAsync(
        ListClusterVolumesRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var state = await store.ReadAsync(caller, cancellation);
        var volumes = request.Names.Count == 0 ? state.Volumes.Values : request.Names.Select(n => VolumeLookup.Find(state, n)).OfType<Volume>();
        var shown = volumes.SelectMany(v => v.Copies.Select(c => Show(state, v, c))).ToList();
        foreach (var volume in shown.Where(each => each is { Doubt: "", Services.Count: 0, Copy.LeftBehind: false }))
            volume.Doubt = VolumeNeeds.FindHidden(store.State, volume.Name, volume.Copy.NodeId) ?? "";
        var facts = work.Sessions.Standbys();
        foreach (var group in StandbyGroups.Of(state).Where(group => group.Policy is not null))
            foreach (var volume in shown.Where(v => v.Copy.NodeId == group.OwnerId && group.Has(v.Name)))
                volume.Standby = StandbyHealth.StatusOf(group, facts);
        if (request.Sizes)
            await Task.WhenAll(shown.Select(v => MeasureAsync(new VolumeStreams(work.Streams), state, v, cancellation)));
        return new ListClusterVolumesResponse { Volumes = { shown } };
    }

    /// <summary>
    /// Removes a volume. Its files become replaced files before the record goes. After a crash in between, the cluster
    /// shows an empty volume, which can be removed again.
    /// </summary>
    public async Task<RemoveClusterVolumeResponse> RemoveAsync(
        RemoveClusterVolumeRequest request, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var (volume, copy, node) = VolumeLookup.Copy(store.State, request.Name, request.Node);
        RefuseAmbiguous(store.State, volume, request.Node);
        var isUp = node.Status == NodeStatus.NodeReady;
        var obstacle = Judge(request, volume, copy, node);
        // The snapshots may belong to another copy. A user who names no node may have meant the old files.
        var keepsSnapshots = copy.LeftBehind || obstacle is { NeedsDecision: true }
            || (request.Node.Length == 0 && volume.Copies.Count > 1);
        // If the node has lost the files, the standby's snapshots are all that is left, so they stay for some days.
        var isLost = work.Sessions.Standbys().On(node.Id, volume.Name) is { HasFiles: false } && !copy.LeftBehind;
        var takesSnapshots = !isLost && !keepsSnapshots && (copy.Standby is not null || volume.Copies.Count == 1);
        var snapshots = takesSnapshots ? new SnapshotTrash(work, volume.Name) : null;
        if (caller.DryRun is { } dryRun)
            dryRun.AddRemoval("volume", volume.Name, $"on {node.Hostname}, {DescribeFiles(volume, isUp)}");
        else if (isUp)
            await RemoveFilesAsync(work, volume, node, snapshots, cancellation);
        // A removed node may still have old data of a volume, which the cluster can no longer delete. The user confirms
        // with --force that these files are gone, so they are not reported as left over.
        var isPath = DataPaths.IsPath(volume.Name);
        var leavesFiles = !isUp && !(copy.LeftBehind && copy.RemovedNode.Length > 0);
        var forget = new ForgetVolume { Name = volume.Name, NodeId = node.Id, Force = request.Force, LeavesFiles = leavesFiles };
        await new VolumeProposals(proposals, work, caller.Actor).ProposeAsync(new Operation { ForgetVolume = forget });
        await (snapshots?.DeleteKeptAsync() ?? Task.CompletedTask);
        return new RemoveClusterVolumeResponse
        {
            Left = isPath ? $"the files stay in {volume.Name} on {node.Hostname}, because the directory is yours"
                : leavesFiles ? DescribeLeft(copy, node) : "",
        };
    }

    /// <returns>The obstacle that --force has overruled, or null.</returns>
    private DataObstacle? Judge(RemoveClusterVolumeRequest request, Volume volume, VolumeCopy copy, Node node)
    {
        var (state, isUp) = (store.State, node.Status == NodeStatus.NodeReady);
        if (!isUp && !request.Force)
            throw Refusals.Precondition(WhyForce(state, volume, copy, node));
        RefuseUsed(Show(state, volume, copy), isUp);
        var obstacle = DataRules.WhyNotDelete(state, volume, node.Id);
        if (obstacle is not null && !request.Force)
            throw Refusals.Precondition(obstacle.ToString());
        if (RemovalChecks.Find(state, volume, copy) is { } risk)
            ChangeGate.Require([risk], new Consent(request.Accept));
        return obstacle;
    }

    private static string DescribeFiles(Volume volume, bool isUp) =>
        isUp && !DataPaths.IsPath(volume.Name) ? "and put its files into the trash" : "but leave its files there";

    private static string DescribeLeft(VolumeCopy copy, Node node) => copy.RemovedNode.Length > 0
        ? $"the files may still be on the removed node {node.Hostname}; run this command again to forget them"
        : $"the files are still on node {node.Hostname}, which is down; run this command again when it is back";

    // A new machine may have the hostname of a lost one, and a backup of the lost one's volume.
    private static void RefuseAmbiguous(ClusterState state, Volume volume, string node)
    {
        var named = volume.Copies.Where(copy => VolumeLookup.NodeOf(state, copy).Hostname == node)
            .Select(copy => $"--node {copy.NodeId} ({(copy.LeftBehind ? "old files" : "the volume")})").ToList();
        if (named.Count > 1)
            throw Refusals.Precondition(
                $"volume {volume.Name} is on {named.Count} nodes that are called {node}; choose one with "
                + string.Join(" or ", named));
    }

    // The snapshots come first, because a full pool deletes the oldest part of the trash.
    private async Task RemoveFilesAsync(
        LeaderWork work, Volume volume, Node node, SnapshotTrash? snapshots, CancellationToken cancellation)
    {
        var known = ReplacedCatalog.Count(work, node.Id, volume.Name);
        await (snapshots?.KeepAsync(store.State, cancellation) ?? Task.CompletedTask);
        using var limit = new TimeLimit(s_removal, cancellation);
        try
        {
            var call = new VolumeCall
            {
                Name = volume.Name, Verb = VolumeVerb.VolumeRemove, KeepsFiles = true,
                IsRemoval = volume.On(node.Id) is { LeftBehind: false },
            };
            await new VolumeStreams(work.Streams).AskAsync(node, call, limit.Token);
            work.Get<AwaitedFiles>().Add(node.Id, volume.Name, known + (snapshots?.CountOn(node.Id) ?? 0));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Refusals.Precondition($"node {node.Hostname} has not removed volume {volume.Name} within {s_removal.TotalSeconds:0} s: try again");
        }
    }

    private static string WhyForce(ClusterState state, Volume volume, VolumeCopy copy, Node node) => copy switch
    {
        { Standby.NodeId.Length: > 0 } =>
            $"volume {volume.Name} is on {node.Hostname}, which is down; `orc volume failover {volume.Name}` continues "
            + "with its standby, and --force gives up the data",
        { RemovedNode.Length: 0 } =>
            $"volume {volume.Name} is on {node.Hostname}, which is down; remove it when the node is back, or use "
            + "--force to give up the data now",
        { LeftBehind: true } =>
            $"node {node.Hostname}, which was removed from the cluster, may still have old files of volume "
            + $"{volume.Name}. Use --force only if that machine never comes back, because a replica could use the old "
            + "files there",
        _ =>
            $"volume {volume.Name} was on {node.Hostname}, which was removed from the cluster. Restore a backup with "
            + $"{RestoreAdvice.For(state, volume, copy)}, or use --force to give up the data and let its "
            + "services begin with an empty volume",
    };

    private static void RefuseUsed(ClusterVolume volume, bool isUp)
    {
        if (volume.UsedBy.Count > 0)
            throw Refusals.Precondition($"volume {volume.Name} is in use by {string.Join(", ", volume.UsedBy)}"
                + (isUp ? ""
                    : $", which may still run on {volume.Hostname}; if that machine is off, remove it from the cluster "
                        + $"with `orc node rm --force {volume.Hostname}`"));
        if (volume.Copy.Held.Length > 0)
            throw Refusals.Precondition($"volume {volume.Name} {volume.Copy.Held}");
    }

    private static ClusterVolume Show(ClusterState state, Volume volume, VolumeCopy copy) => new()
    {
        Name = volume.Name,
        KnownAs = volume.KnownAs,
        RestoreAdvice = copy.RemovedNode.Length > 0 ? RestoreAdvice.For(state, volume, copy) : "",
        RemovalRisk = RemovalChecks.Find(state, volume, copy)?.ToRisk(),
        Stack = volume.Stack,
        Copy = copy,
        Hostname = VolumeLookup.NodeOf(state, copy).Hostname,
        UsedBy =
        {
            VolumeNames.Users(state, copy.NodeId, volume.Name).Select(r => $"{r.Stack}/{r.Service}.{r.Slot}")
                .Order(StringComparer.Ordinal),
        },
        Services = { VolumeNeeds.Of(state, volume, copy) },
        Doubt = DataRules.WhyNotDelete(state, volume, copy.NodeId) is { Kind: not DataObstacleKind.Needed } obstacle
            ? obstacle.ToString() : "",
    };

    private static async Task MeasureAsync(VolumeStreams streams, ClusterState state, ClusterVolume volume, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_patience, cancellation);
        try
        {
            var call = new VolumeCall { Name = volume.Name, Verb = VolumeVerb.VolumeMeasure };
            volume.SizeBytes = (await streams.AskAsync(VolumeLookup.NodeOf(state, volume.Copy), call, limit.Token)).SizeBytes;
        }
        catch (RpcException e)
        {
            volume.Problem = e.Status.Detail;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            volume.Problem = $"it takes longer than {limit} to measure";
        }
    }
}
