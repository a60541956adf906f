using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>
/// Copies whole volumes: to a tar archive, from an archive, or to another node. The old copy stays valid until a single
/// change of the state replaces it.
/// </summary>
internal sealed class VolumeTransfers(ReplicatedStore store, Proposals proposals, Leader leader)
{
    public async Task SnapshotAsync(
        SnapshotVolumeRequest request, IServerStreamWriter<VolumeData> responses,
        Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        await foreach (var tar in new JointSnapshot(work, changes, [request]).ReadAsync(null, stop.Token))
            await foreach (var data in tar)
                await responses.WriteAsync(data, stop.Token);
    }

    /// <inheritdoc cref="VolumeAddition"/>
    public async Task<VolumeSum> AddFilesAsync(
        string volume, string node, IAsyncEnumerable<VolumeData> tar, bool overwrites, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        return await new VolumeAddition(work, volume, node).RunAsync(tar, overwrites, stop.Token);
    }

    public async Task MoveAsync(
        MoveVolumeRequest request, IServerStreamWriter<VolumeProgress> responses,
        Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        var progress = new TransferProgress(responses);
        if (await new VolumeReturn(store.State, changes, new(work.Streams)).TryAsync(request, progress, stop.Token))
            return;
        var (volume, _, from) = VolumeLookup.Copy(store.State, request.Name, request.From);
        var to = Lookup.Node(store.State, request.To);
        // The move of another volume may have taken this one along.
        if (from.Id == to.Id)
        {
            await progress.EndAsync($"is on {to.Hostname} already", new VolumeSum(), "", stop.Token);
            return;
        }
        var moves = VolumeDepartures.Together(store.State, from, volume.Name)
            .ConvertAll(name => VolumeMove.Plan(store.State, name, from, to));
        foreach (var other in moves.Skip(1).Select(move => move.Volume))
            if (DataPaths.IsPath(other.Name))
                caller.Need(Right.Own, "");
            else
                caller.Need(Right.Operate, other.Stack);
        var names = moves.ConvertAll(move => move.Volume.Name);
        if (names.Select(name => MoveWarnings.FindObstacle(store.State, name, from, to)).Max() is { } obstacle)
            throw Refusals.Precondition(obstacle);
        await CheckAsync(names, from, to, new Consent(request.Accept), responses, stop.Token);
        var handover = new StandbyMove(store, changes, work.Sessions.Standbys, progress);
        if (moves[0].Copy.Standby is not null && await handover.TryAsync(request, to, caller, stop.Token))
            return;
        var moved = await new VolumeMover(work, changes)
            .RunAsync(moves.ConvertAll(move => (move, progress)), request.Stop, stop.Token);
        var warning = string.Join("; ", moved.Select(each => each.Warning).Except([""]));
        await progress.EndAsync(RestorePlace.Describe(to, names), moved[0].Sum, warning, stop.Token);
    }

    public async Task RestoreAsync(
        IAsyncStreamReader<RestoreVolumeRequest> requests, IServerStreamWriter<VolumeProgress> responses,
        Caller caller, CancellationToken cancellation)
    {
        if (!await requests.MoveNext(cancellation) || requests.Current.Start is not { } start)
            throw Refusals.Invalid("the first message of a restore must have the field start");
        var tar = requests.ReadAllAsync(cancellation).Select(r => r.Data).TakeWhile(data => data is not null);
        await RestoreAsync(start, tar, responses, caller, cancellation);
    }

    /// <summary>Replaces the files of a volume. Nothing changes unless <paramref name="tar"/> has its end.</summary>
    public async Task RestoreAsync(
        SnapshotVolumeRequest start, IAsyncEnumerable<VolumeData> tar, IServerStreamWriter<VolumeProgress> responses,
        Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        await store.ReadBarrierAsync(cancellation);
        var (place, progress) = (RestorePlace.Of(store.State, start), new TransferProgress(responses));
        if (caller.DryRun is not null)
        {
            new RestoreDryRun(proposals, store.State, caller, start.Stop).Add(place, "the given files");
            return;
        }
        if (start.OnlyChecks)
        {
            var streams = new VolumeStreams(work.Streams);
            var found = await (start.OnlyLocates ? streams.LocateAsync(place.Node, place.Volume, cancellation)
                : CheckPlaceAsync(streams, place, cancellation));
            await responses.WriteAsync(new VolumeProgress { Place = found }, cancellation);
            return;
        }
        var sum = await RestoreAsync([new RestoredTar(place, tar)], start.Stop, progress, caller, cancellation);
        var warning = string.Join("; ", MoveWarnings.Of(store.State, place.Volume, place.Node).Distinct());
        await progress.EndAsync($"is on {place.Node.Hostname}", sum, warning, cancellation);
    }

    /// <returns>The sum of the first archive.</returns>
    public async Task<VolumeSum> RestoreAsync(
        IReadOnlyList<RestoredTar> tars, bool stops, TransferProgress progress, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        foreach (var (volume, node, replaced) in tars.Select(tar => tar.Place))
            PathTransfers.Check(store.State, volume, replaced, node);
        var all = tars.Select(tar => new TarUpload(work, tar, progress).ToIncoming()).ToList();
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        return (await new VolumeSwitch(work, changes).RunAsync(all, stops, stop.Token))[0];
    }

    /// <summary>Fails if the node would refuse a restore.</summary>
    private async Task<VolumePlace> CheckPlaceAsync(
        VolumeStreams streams, RestorePlace place, CancellationToken cancellation)
    {
        PathTransfers.Check(store.State, place.Volume, place.Replaces, place.Node);
        var call = new VolumeCall { Name = place.Volume, Verb = VolumeVerb.VolumeCheck };
        call.Replaces = PathTransfers.Replaces(store.State, place.Volume, place.Node);
        return (await streams.AskAsync(place.Node, call, cancellation)).Place;
    }

    /// <summary>Weighs the findings of a move, and sends its warnings.</summary>
    private async Task CheckAsync(
        IEnumerable<string> volumes, Node from, Node to, Consent consent, IServerStreamWriter<VolumeProgress> responses,
        CancellationToken cancellation)
    {
        var trial = new Change { Operations = { volumes.SelectMany(volume => TrialOfMove(volume, from, to)) } };
        var findings = await proposals.Gate.CheckAsync(trial, consent, cancellation);
        foreach (var warning in ChangeGate.WarningsOf(findings, consent))
            await responses.WriteAsync(new VolumeProgress { Warning = warning }, cancellation);
    }

    private static Operation[] TrialOfMove(string volume, Node from, Node to)
    {
        var hold = new HoldVolume { Name = volume, NodeId = from.Id, Reason = "is being moved", Stop = true };
        var move = new ReleaseVolume { Name = volume, NodeId = from.Id, MovedTo = to.Id, Arrival = "trial" };
        return [new Operation { HoldVolume = hold }, new Operation { ReleaseVolume = move }];
    }
}
