using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Finds the backups for the restore of one volume. Those of its stack with the same moment belong to it.
/// </summary>
internal sealed class RestoredSet(ClusterState state, BackupSearch search)
{
    /// <returns>The backup of the named volume, followed by the others.</returns>
    /// <exception cref="Grpc.Core.RpcException">There are others, and the request has not chosen.</exception>
    public async Task<List<StoredPart>> FindAsync(
        RestoreVolumeBackupRequest request, VolumeSchedule schedule, CancellationToken cancellation)
    {
        if (request.Together && (request.Alone || request.To.Length > 0))
            throw Refusals.Invalid("--together restores several volumes, so it excludes --alone and --to");
        if (request.Alone || request.To.Length > 0)
            return [await search.FindAloneAsync(schedule, request.Backup, cancellation)];
        var parts = await search.FindTogetherAsync(schedule, request.Backup, cancellation);
        foreach (var peer in new SavedData(state).RestoredWith(schedule))
            await AddAsync(parts, peer, cancellation);
        return request.Together || parts.Count == 1 ? parts : throw Refusals.Precondition(
            $"volume {schedule.Volume} was saved together with "
            + $"{string.Join(", ", parts.Skip(1).Select(part => part.Schedule.Volume))}, and files of two moments may "
            + "not fit together; add --together to restore all of them, or --alone");
    }

    private async Task AddAsync(List<StoredPart> parts, DataCopy peer, CancellationToken cancellation)
    {
        if (parts.Exists(part => VolumeSchedules.NameOf(part.Schedule) == VolumeSchedules.NameOf(peer.Schedule!)))
            return;
        if ((await search.ListOwnAsync(peer.Schedule!, cancellation)).Find(part => part.AtMs == parts[0].AtMs)
            is not { } found)
        {
            search.Warnings.Add($"volume {peer.Name} stays as it is, because it has no backup of that moment");
            return;
        }
        var set = await search.FindTogetherAsync(peer.Schedule!, found.Name, cancellation);
        parts.AddRange(set.Where(part => !parts.Exists(known => known.Name == part.Name)).ToList());
    }
}
