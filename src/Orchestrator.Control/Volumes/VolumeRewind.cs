using System.Globalization;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Restores volumes from their snapshots. The volumes of a group go back to the same moment together.
/// </summary>
internal sealed class VolumeRewind(ReplicatedStore store, Proposals proposals, Leader leader, SnapshotCatalog catalog)
{
    public async Task RunAsync(
        RewindVolumeRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var parts = await PlanAsync(request, caller, cancellation);
        await RestoreAsync(parts, request.Stop, responses, caller, cancellation);
    }

    /// <summary>Copies all parts, and then puts them in place in a single change.</summary>
    public async Task RestoreAsync(
        List<KeptFiles> parts, bool stops, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        if (caller.DryRun is not null)
        {
            var dryRun = new RestoreDryRun(proposals, store.State, caller, stops);
            parts.ForEach(part => dryRun.Add(part.Place, $"the files of {Time(part.AtMs)}"));
            return;
        }
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        var progress = new TransferProgress(responses);
        foreach (var (volume, node, replaced) in parts.Select(part => part.Place))
            PathTransfers.Check(store.State, volume, replaced, node);
        await new VolumeSwitch(work, new VolumeProposals(proposals, work, caller.Actor))
            .RunAsync(parts.ConvertAll(part => part.ToIncoming(work, progress)), stops, stop.Token);
        var others = string.Concat(parts.Skip(1).Select(part => $", and so has {part.Place.Volume}"));
        await progress.EndAsync(
            $"on {parts[0].Place.Node.Hostname} has the files of {Time(parts[0].AtMs)}{others}", new(), "",
            stop.Token);
    }

    private async Task<List<KeptFiles>> PlanAsync(
        RewindVolumeRequest request, Caller caller, CancellationToken cancellation)
    {
        var names = NamesOf(request, caller);
        var found = await Task.WhenAll(names.Select(name => catalog.FindAsync(name, cancellation)));
        var nowMs = proposals.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        if (request.Snapshot.Length == 0 && found[0].Exists(f => SnapshotChoice.IsAhead(f.Snapshot, nowMs)))
            throw Refusals.Precondition($"volume {names[0]} has snapshots from a clock that was ahead, so their times "
                + $"are wrong; choose one from `orc volume history {names[0]}`, and give its name to --at");
        // A volume that was added to the group later has nothing to go back to, and stays as it is.
        var atMs = found[0].Find(f => f.Snapshot.Name == request.Snapshot).Snapshot?.AtMs ?? request.AtMs;
        var old = names.Zip(found).Where((v, i) => i == 0 || CreatedMs(v.First) <= atMs).ToList();
        (names, found) = (old.ConvertAll(v => v.First), [.. old.Select(v => v.Second)]);
        var chosen = SnapshotChoice.Choose(request, [.. found.Select(list => list.ConvertAll(f => f.Snapshot))])
            ?? throw Refusals.NotFound(Missing(request, names, found[0].FirstOrDefault().Snapshot));
        return
        [
            .. names.Select((name, i) => PartOf(
                request, name, chosen[i], [.. found[i].Where(f => f.Snapshot.Equals(chosen[i])).Select(f => f.Node)])),
        ];
    }

    private long CreatedMs(string name) => VolumeLookup.Volume(store.State, name).Copies.Min(copy => copy.CreatedMs);

    private List<string> NamesOf(RewindVolumeRequest request, Caller caller)
    {
        var name = VolumeLookup.Volume(store.State, request.Name).Name;
        if (request.To.Length > 0)
            VolumeLookup.CheckTarget(request.To, name);
        if (request.To.Length > 0 || StandbyGroups.Find(store.State, name) is not { } group)
            return [name];
        VolumeLookup.CheckRight(caller, Right.Own, group);
        return [.. group.Volumes.Select(volume => volume.Name).OrderBy(other => other != name)];
    }

    private static string Missing(RewindVolumeRequest request, List<string> names, KeptSnapshot? oldest) =>
        $"volume {string.Join(" with ", names)} has " + (oldest is null ? "no snapshots; x-orc-standby makes them"
            : request.Snapshot.Length > 0 ? $"no snapshot '{request.Snapshot}'; `orc volume history` lists them"
            : $"no snapshot from {Time(request.AtMs)} or before; the oldest is from {Time(oldest.AtMs)}");

    private static string Time(long atMs) => DateTimeOffset
        .FromUnixTimeMilliseconds(Math.Clamp(atMs, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        .ToString("u", CultureInfo.InvariantCulture);

    // A new volume is made beside its snapshot, where it needs no room. The standby has less to do than the owner.
    private KeptFiles PartOf(RewindVolumeRequest request, string name, KeptSnapshot snapshot, List<Node> holders)
    {
        var (state, target) = (store.State, request.To.Length > 0 ? request.To : name);
        var nearby = holders.MinBy(n => (n.Availability, state.Volumes[name].Copies.Any(c => c.NodeId == n.Id)))!;
        var node = request.Node.Length == 0 && VolumeLookup.Find(state, target) is null ? nearby.Id : request.Node;
        var place = RestorePlace.Of(state, new() { Name = target, Node = node });
        var read = new VolumeCall { Name = name, Snapshot = snapshot.Name };
        return new KeptFiles(read, holders.Find(n => n.Id == place.Node.Id) ?? nearby, place, snapshot.AtMs);
    }
}
