using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Restores a volume from files that the cluster has replaced. These stay, and the present files become
/// replaced ones, so the recovery can be undone.</summary>
internal sealed class VolumeRecovery(ReplicatedStore store, Leader leader, VolumeRewind rewind)
{
    // A node replaces the volumes of a group in turn, while no container uses them.
    private const long TogetherMs = 10_000;

    // A node may have to copy the former files of a path to its own disk first.
    private const long SwitchMs = 3_600_000;

    public async Task RunAsync(
        RecoverVolumeRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var (node, files) = ReplacedCatalog.Find(store.State, work, request.Id);
        ReplacedCatalog.CheckVolume(store.State, files, request.Name, "; --to puts them into another volume");
        var target = request.To.Length > 0 ? VolumeLookup.CheckTarget(request.To, files.Volume) : files.Volume;
        if (files.IsPart && request.To.Length == 0)
        {
            await PutBackAsync(work, node, files, new TransferProgress(responses), caller, cancellation);
            return;
        }
        KeptFiles PartOf(Node holder, ReplacedFiles each, string volume) => new KeptFiles(
            Read(each), holder, RestorePlace.Of(store.State, StartOf(request, volume, holder, each)), each.ReplacedMs);
        List<KeptFiles> parts = [PartOf(node, files, target)];
        var others = Together(work, node, files).Skip(1).Select(each => (Node: node, Files: each))
            .Concat(OfSameSwitch(work, files)).DistinctBy(each => each.Files.Volume);
        foreach (var (holder, each) in request.To.Length > 0 ? [] : others)
        {
            var volume = store.State.Volumes.GetValueOrDefault(each.Volume);
            caller.Need(Right.Own, DataPaths.IsPath(each.Volume) ? "" : volume?.Stack ?? "");
            parts.Add(PartOf(holder, each, each.Volume));
        }
        await rewind.RestoreAsync(parts, request.Stop, responses, caller, cancellation);
    }

    // These files are only a part of their directory, so they must not take its place.
    private async Task PutBackAsync(
        LeaderWork work, Node node, ReplacedFiles files, TransferProgress progress, Caller caller,
        CancellationToken cancellation)
    {
        if (store.State.Volumes.GetValueOrDefault(files.Volume)?.On(node.Id) is { LeftBehind: true })
            throw Refusals.Precondition(
                $"{files.Volume} is no longer on {node.Hostname}; --to VOLUME puts these files into a volume");
        if (caller.DryRun is { } dryRun)
        {
            dryRun.Add("restore", "volume", files.Volume, $"on {node.Hostname}, by putting its deleted files back");
            return;
        }
        var call = new VolumeCall { Name = files.Volume, ReplacedId = files.Id, Verb = VolumeVerb.VolumePutBack };
        await new VolumeStreams(work.Streams).AskAsync(node, call, cancellation);
        await progress.EndAsync($"has its deleted files again on {node.Hostname}", new VolumeSum(), "", cancellation);
    }

    // A volume that exists stays on its node. Any other one is made where the files are.
    private SnapshotVolumeRequest StartOf(RecoverVolumeRequest request, string target, Node holder, ReplacedFiles files)
    {
        var current = VolumeLookup.Find(store.State, target)?.Copies.Where(copy => !copy.LeftBehind).ToList() ?? [];
        var same = current.FindAll(copy => copy.Identity is not null && copy.Identity.Id == files.Identity?.Id);
        var node = current.Count == 0 ? holder.Id : "";
        if (current.Count > 1 && same is [var only])
            node = only.NodeId;
        return new SnapshotVolumeRequest
        {
            Name = target, Node = request.Node.Length > 0 ? request.Node : node, Stop = request.Stop,
        };
    }

    private List<ReplacedFiles> Together(LeaderWork work, Node node, ReplacedFiles files)
    {
        var nearby = ReplacedCatalog.All(store.State, work).Where(found => found.Node.Id == node.Id)
            .Select(found => found.Files).Where(other => Math.Abs(other.ReplacedMs - files.ReplacedMs) <= TogetherMs)
            .OrderBy(other => Math.Abs(other.ReplacedMs - files.ReplacedMs)).ToList();
        var others = (StandbyGroups.Find(store.State, files.Volume)?.Volumes ?? CompanionsOf(files.Volume))
            .Where(volume => volume.Name != files.Volume)
            .Select(volume => nearby.Find(other => other.Volume == volume.Name && other.Reason == files.Reason));
        return [files, .. others.OfType<ReplacedFiles>()];
    }

    // The restore of a stack has switched the volumes of all nodes in one change, so they must return together.
    private IEnumerable<(Node Node, ReplacedFiles Files)> OfSameSwitch(LeaderWork work, ReplacedFiles files)
    {
        ulong RevisionOf(Node node, string volume) =>
            store.State.Volumes.GetValueOrDefault(volume)?.On(node.Id)?.RestoredRevision ?? 0;
        var newest = ReplacedCatalog.All(store.State, work).Where(found => !found.Files.IsPart)
            .GroupBy(found => (found.Node.Id, found.Files.Volume)).Select(all => all.Last()).ToList();
        var revision = newest.Where(found => found.Files.Id == files.Id)
            .Select(found => RevisionOf(found.Node, files.Volume)).FirstOrDefault();
        return newest.Where(found => revision > 0 && found.Files.Volume != files.Volume
            && RevisionOf(found.Node, found.Files.Volume) == revision && found.Files.Reason == files.Reason
            && Math.Abs(found.Files.ReplacedMs - files.ReplacedMs) <= SwitchMs);
    }

    // A restore has replaced these together, and a database cannot start from files of two moments.
    private List<Volume> CompanionsOf(string name)
    {
        var saved = new SavedData(store.State);
        var companions = from data in saved.Copies.Where(data => data.Volume.Name == name)
                         from other in saved.CompanionsOf(data)
                         where other.Volume.Stack == data.Volume.Stack && !DataPaths.IsPath(other.Volume.Name)
                         select other.Volume;
        return [.. companions.DistinctBy(volume => volume.Name)];
    }

    private static VolumeCall Read(ReplacedFiles files) =>
        new VolumeCall { Name = files.Volume, ReplacedId = files.Id };
}
