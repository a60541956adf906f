using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Rehearsals;

/// <summary>Plans the rehearsal of a stack with the files of its backups.</summary>
/// <param name="atMs">No backup may be later. 0 means the newest ones.</param>
internal sealed class BackupRehearsal(LeaderWork work, string stack, long atMs = 0)
{
    private readonly ClusterState _state = work.Store.State;
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);
    private readonly Dictionary<string, long> _takenBytes = [];

    /// <summary>The time of the oldest backup that the plan uses.</summary>
    public long BackupMs { get; private set; }

    public List<string> Warnings { get; } = [];

    /// <exception cref="RpcException">A backup is missing, or its destination has failed.</exception>
    public async Task<Rehearsal> PlanAsync(RehearsalKind kind, string name, CancellationToken stop)
    {
        var found = await FindBackupsAsync(stop);
        var source = new RehearsalSource(_state, stack, data => found.ContainsKey(KeyOf(data)));
        var rehearsal = new RehearsalSpec(_state, PresentStacks.WithVersions(_state, stack), source, kind, name).Plan();
        foreach (var volume in rehearsal.Volumes)
        {
            var part = found[KeyOf(source.Find(volume)!)];
            (volume.Schedule, volume.Backup) = (VolumeSchedules.NameOf(part.Schedule), part.Name);
            // Only the newest backup has a record of its size.
            volume.NeededBytes = part.Schedule.Record.Done?.NeededBytes ?? 0;
            BackupMs = BackupMs == 0 ? part.AtMs : Math.Min(BackupMs, part.AtMs);
        }
        Warnings.AddRange(rehearsal.Notes);
        var obstacle = found.Count == 0 ? $"it has no volume with a backup{(atMs > 0 ? " from that time" : "")}" : null;
        return rehearsal with { Obstacle = obstacle ?? rehearsal.Obstacle ?? await PlaceAsync(rehearsal, stop) };
    }

    /// <summary>Compares the restored volumes with the present ones, and returns an error or null.</summary>
    public async Task<string?> CompareAsync(Rehearsal rehearsal, CancellationToken stop)
    {
        var source = new RehearsalSource(_state, stack);
        foreach (var volume in work.Store.State.Stacks.GetValueOrDefault(rehearsal.Stack)?.PreviewData.Volumes ?? [])
            if (source.Find(volume) is { IsShared: false } present
                && await MeasureAsync(present.Copy.NodeId, volume.Source, stop) is { } presentBytes
                && Proofs.Compare(present.Name, volume.RestoredBytes, presentBytes) is { } error)
                return error;
        return null;
    }

    private async Task<Dictionary<(string, string), StoredPart>> FindBackupsAsync(CancellationToken stop)
    {
        var volumes = from data in RehearsalSource.DataOf(_state, stack)
                      where data.Schedule is { Record.Done: not null } && !(data.IsLeftOut && data.Schedule.OfCluster)
                      select new PlannedVolume(data, null, [data.Schedule!]);
        var request = new RestoreClusterRequest { Stack = stack, AtMs = atMs };
        using var search = new BackupSearch(_state.Cluster!, work.Key(), work.Clock.GetUtcNow());
        var backups = new PlannedBackups(new RestorePlan(_state, request) { Volumes = [.. volumes] }, search);
        var plan = await backups.CompleteAsync(stop);
        if (plan.Volumes.FirstOrDefault(volume => volume.Problem.Length > 0) is { } failed)
            throw Refusals.Precondition($"volume {failed.Data.Name}: {failed.Problem}");
        return plan.Volumes.ToDictionary(volume => KeyOf(volume.Data), backups.PartOf);
    }

    private static (string Volume, string NodeId) KeyOf(DataCopy data) => (data.Volume.Name, data.Copy.NodeId);

    /// <returns>The reason why some volumes have no node, or null.</returns>
    private async Task<string?> PlaceAsync(Rehearsal rehearsal, CancellationToken stop)
    {
        foreach (var place in RehearsalPlace.Of(_state, rehearsal))
            if (await PlaceAsync(place, stop) is { } obstacle)
                return obstacle;
        return null;
    }

    private async Task<string?> PlaceAsync(RehearsalPlace place, CancellationToken stop)
    {
        string? refusal = null;
        foreach (var node in place.Nodes)
        {
            stop.ThrowIfCancellationRequested();
            var bytes = _takenBytes.GetValueOrDefault(node.Id) + place.Volumes.Sum(volume => volume.NeededBytes);
            var check = new VolumeCall
            {
                Name = place.Volumes[0].Name, Verb = VolumeVerb.VolumeCheck, SparesRoom = true, NeededBytes = bytes,
            };
            if ((refusal = await _streams.TryAskAsync(node, check)) is not null)
                continue;
            _takenBytes[node.Id] = bytes;
            foreach (var volume in place.Volumes)
                volume.NodeId = node.Id;
            return null;
        }
        return refusal ?? $"no node may run the services of volume {place.Volumes[0].Source}";
    }

    // A node that does not answer says nothing about the backup.
    private async Task<long?> MeasureAsync(string nodeId, string volume, CancellationToken stop)
    {
        try
        {
            var call = new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeMeasure };
            return _state.Nodes.TryGetValue(nodeId, out var node)
                ? (await _streams.AskAsync(node, call, stop)).SizeBytes : null;
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
