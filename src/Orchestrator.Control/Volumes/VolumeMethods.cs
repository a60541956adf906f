using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>The methods for volumes, and the loops for their standbys and moves.</summary>
internal static class VolumeMethods
{
    public static void Bind(MethodBinder api, ServerParts parts)
    {
        var volumes = new VolumeList(parts.Store, parts.Proposals, parts.Leader);
        var transfers = new VolumeTransfers(parts.Store, parts.Proposals, parts.Leader);
        api.Unary<ListClusterVolumesRequest, ListClusterVolumesResponse>("Api/ListVolumes", volumes.ListAsync);
        api.Unary<RemoveClusterVolumeRequest, RemoveClusterVolumeResponse>("Api/RemoveVolume", volumes.RemoveAsync);
        api.Stream<SnapshotVolumeRequest, VolumeData>("Api/SnapshotVolume", transfers.SnapshotAsync);
        api.Duplex<RestoreVolumeRequest, VolumeProgress>("Api/RestoreVolume", transfers.RestoreAsync);
        api.Stream<MoveVolumeRequest, VolumeProgress>("Api/MoveVolume", transfers.MoveAsync);
        api.Stream<MoveVolumesAwayRequest, VolumeProgress>(
            "Api/MoveVolumesAway", new VolumeEvacuation(parts.Store, parts.Leader).RunAsync);
        parts.Proposals.Gate.AskRooms = async (questions, stop) =>
            await new VolumeRooms(await parts.Leader.CurrentAsync(stop)).AskAsync(questions, stop);
        api.Stream<RenameVolumeRequest, VolumeProgress>(
            "Api/RenameVolume", new VolumeRenaming(parts.Store, parts.Proposals, parts.Leader).RunAsync);
        BindStandbys(api, parts);
        BindRecovery(api, parts, transfers);
    }

    public static void Lead(LeaderWork work)
    {
        // The transfers of the previous leader ended with its leadership, so replicas may use their volumes again.
        if (VolumeHold.All(work.Store.State) is [_, ..] held)
            work.AddFirstStep(cancellation => work.Proposals.ProposeAsync(held, cancellation));
        var transfers = work.Keep(new RunningTransfers());
        work.Keep(new AwaitedFiles(TimeProvider.System));
        work.AddLoop("moves of volumes", work.Keep(new VolumeFollower(work)).RunAsync);
        var requests = work.Keep(new SnapshotRequests(work.Clock));
        work.AddLoop("standbys", new StandbyLoop(
            work.Store, work.Proposals, work.Sessions, transfers, requests, work.Clock, work.Logger).RunAsync);
    }

    private static void BindStandbys(MethodBinder api, ServerParts parts)
    {
        var catalog = new SnapshotCatalog(parts.Store, parts.Leader);
        api.Unary<FailoverVolumeRequest, FailoverVolumeResponse>(
            "Api/FailoverVolume", new VolumeFailover(parts.Store, parts.Proposals, parts.Leader).RunAsync);
        api.Unary<VolumeHistoryRequest, VolumeHistory>(
            "Api/ListVolumeSnapshots", (request, _, stop) => catalog.ListAsync(request, stop));
        api.Unary<VolumeHistoryRequest, VolumeHistory>(
            "Api/RemoveVolumeSnapshot", catalog.RemoveAsync);
        api.Stream<RewindVolumeRequest, VolumeProgress>(
            "Api/RewindVolume", new VolumeRewind(parts.Store, parts.Proposals, parts.Leader, catalog).RunAsync);
    }

    private static void BindRecovery(MethodBinder api, ServerParts parts, VolumeTransfers transfers)
    {
        var replaced = new ReplacedCatalog(parts.Store, parts.Leader);
        var rewind = new VolumeRewind(
            parts.Store, parts.Proposals, parts.Leader, new SnapshotCatalog(parts.Store, parts.Leader));
        api.Unary<KeepVolumeRequest, KeepVolumeResponse>(
            "Api/KeepVolume", new VolumeChoice(parts.Store, parts.Proposals, parts.Leader).RunAsync);
        api.Unary<ListReplacedFilesRequest, ListReplacedFilesResponse>(
            "Api/ListReplacedFiles", (request, _, stop) => replaced.ListAsync(request, stop));
        api.Unary<RemoveReplacedFilesRequest, ListReplacedFilesResponse>(
            "Api/RemoveReplacedFiles", replaced.RemoveAsync);
        api.Stream<RecoverVolumeRequest, VolumeProgress>(
            "Api/RecoverVolume", new VolumeRecovery(parts.Store, parts.Leader, rewind).RunAsync);
    }
}
