using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.PreviewCopies;

/// <summary>Brings the files of backups to the nodes of a rehearsal.</summary>
internal sealed class BackupCopy(LeaderWork work, RunningTransfers.Transfer transfer)
{
    public async Task<List<PreviewArrival>> RunAsync(PreviewData data, CancellationToken cancellation)
    {
        var (state, arrivals) = (work.Store.State, new List<PreviewArrival>());
        using var search = new BackupSearch(state.Cluster!, work.Key(), work.Clock.GetUtcNow());
        foreach (var volume in data.Volumes)
        {
            var part = await search.FindNamedAsync(volume.Schedule, volume.Backup, cancellation);
            var place = new RestorePlace(volume.Name, Lookup.Node(state, volume.NodeId), null);
            var (tar, arrival) = (new RestoredTar(place, part.ReadAsync(cancellation), volume.NeededBytes),
                transfer.NewArrival());
            var sum = await new TarUpload(work, tar, TransferProgress.Unwatched())
                .SendSparingAsync(arrival, cancellation);
            arrivals.Add(new PreviewArrival
            {
                Name = volume.Name, NodeId = volume.NodeId, Arrival = arrival, RestoredBytes = sum.Bytes,
            });
        }
        return arrivals;
    }
}
