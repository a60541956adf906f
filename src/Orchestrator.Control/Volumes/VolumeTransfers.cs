using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>
/// Copies whole volumes: to a tar archive, from an archive, or to another node. The old copy stays valid until a single
/// change of the state replaces it.
/// </summary>
internal sealed class VolumeTransfers(ReplicatedStore store, Proposals proposals, Leader leader)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    public async Task SnapshotAsync(
        SnapshotVolumeRequest request, IServerStreamWriter<VolumeData> responses,
        Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        var snapshots = new VolumeSnapshots(store, changes, work.Streams);
        await foreach (var data in snapshots.ReadAsync(request, null, stop.Token))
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
        var (volume, copy, from) = VolumeLookup.Copy(store.State, request.Name, request.From);
        var to = Target(volume, request.To);
        if (DataRules.WhyNotStart(store.State, volume, copy) is { NeedsDecision: true } doubt)
            throw Refusals.Precondition(doubt.ToString());
        var consent = new Consent(request.Accept, request.Asks);
        await CheckAsync([volume.Name], from, to, consent, responses, stop.Token);
        var handover = new StandbyMove(store, changes, work.Sessions.Standbys, progress);
        if (copy.Standby is not null && await handover.TryAsync(request, to, caller, stop.Token))
            return;
        var move = new VolumeMove(volume, copy, from, to);
        await CopyAsync(move, request.Stop, new JointMove(1), work, changes, progress, stop.Token);
    }

    /// <summary>Copies a volume to another node, and makes that copy the valid one.</summary>
    public async Task CopyAsync(
        VolumeMove move, bool stops, JointMove joint, LeaderWork work, VolumeProposals changes,
        TransferProgress progress, CancellationToken cancellation)
    {
        var (volume, copy, from, to) = move;
        PathTransfers.Check(store.State, volume.Name, from, to);
        if (from.Status != NodeStatus.NodeReady)
            throw Refusals.Precondition(
                $"volume {volume.Name} cannot be moved, because its node {from.Hostname} is down; wait for the node, "
                + $"or restore a backup with {RestoreAdvice.For(store.State, volume, copy, to.Hostname)}");
        await progress.BeginAsync($"copies from {from.Hostname} to {to.Hostname}", cancellation);
        using var transfer = work.Get<RunningTransfers>().Begin(store.State);
        var (streams, arrival) = (new VolumeStreams(work.Streams), transfer.NewArrival());
        // With --stop, replicas may write to the volume while most of it is copied, and are stopped only at the end.
        // Without --stop, no replica may use the volume during the whole move, so it is blocked now.
        var hold = stops ? null : await HoldMovedAsync();
        try
        {
            var read = VolumeSnapshots.Read(volume, copy, unused: !stops);
            read.Passes = stops;
            var nodes = new NodeToNode(streams, from, to, progress)
            {
                Replaces = PathTransfers.Replaces(store.State, volume.Name, to),
            };
            var sum = await DeclinedOnFailureAsync(work, to, volume.Name, arrival, async () =>
            {
                var copied = await nodes.RunAsync(read, arrival, StopWritersAsync, cancellation);
                await hold!.MoveAsync(to.Id, arrival);
                return copied;
            });
            await FinishArrivalAsync(streams, to, volume.Name, arrival);
            var left = await RemoveOldAsync(streams, changes, volume.Name, from);
            await progress.EndAsync($"is on {to.Hostname}", sum, WithWarnings(left, volume.Name, to), cancellation);
        }
        finally
        {
            if (hold is not null)
                await hold.DisposeAsync();
        }

        Task<VolumeHold> HoldMovedAsync(
            ) => HoldAsync(changes, volume.Name, from, $"is being moved to {to.Hostname}", stops, cancellation);

        async Task StopWritersAsync()
        {
            await joint.AwaitCopiesAsync(cancellation);
            var limit = VolumeHold.LongestWait(store.State, volume.Name, from.Id).TotalSeconds;
            await progress.BeginAsync(
                FormattableString.Invariant($"waits until nothing uses it on {from.Hostname}, at most {limit:0} s"),
                cancellation);
            hold = await HoldMovedAsync();
            if (VolumeLookup.Copy(store.State, volume.Name, from.Id).Copy.Arrival != copy.Arrival)
                throw Refusals.Precondition(
                    $"volume {volume.Name} was not moved, because somebody restored a backup of it at the same time; "
                    + "try again");
            await joint.AwaitHoldsAsync(cancellation);
            await progress.BeginAsync("copies the last changes", cancellation);
        }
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
            var restore = new VolumeRestore(work, new VolumeProposals(proposals, work, caller.Actor), progress);
            var found = await (start.OnlyLocates
                ? restore.LocateAsync(place, cancellation) : restore.CheckAsync(place, cancellation));
            await responses.WriteAsync(new VolumeProgress { Place = found }, cancellation);
            return;
        }
        var sum = await RestoreAsync([new RestoredTar(place, tar)], start.Stop, progress, caller, cancellation);
        var warning = WithWarnings("", place.Volume, place.Node);
        await progress.EndAsync($"is on {place.Node.Hostname}", sum, warning, cancellation);
    }

    /// <inheritdoc cref="VolumeRestore.RunAsync"/>
    public async Task<VolumeSum> RestoreAsync(
        IReadOnlyList<RestoredTar> tars, bool stops, TransferProgress progress, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        foreach (var (volume, node, replaced) in tars.Select(tar => tar.Place))
            PathTransfers.Check(store.State, volume, replaced, node);
        var restore = new VolumeRestore(work, new VolumeProposals(proposals, work, caller.Actor), progress);
        return (await restore.RunAsync(tars, stops, stop.Token))[0];
    }

    /// <summary>Weighs the findings of a move, and sends its warnings.</summary>
    public async Task CheckAsync(
        IEnumerable<string> volumes, Node from, Node to, Consent consent, IServerStreamWriter<VolumeProgress> responses,
        CancellationToken cancellation)
    {
        var trial = new Change { Operations = { volumes.SelectMany(volume => TrialOfMove(volume, from, to)) } };
        var findings = await proposals.Gate.CheckAsync(trial, consent, cancellation);
        if (OpenQuestions.Record(store.State, findings, consent.Accepts, proposals.NowMs).ToList() is [_, ..] notes)
            await proposals.CommitAsync(Actors.Leader, cancellation, notes);
        foreach (var warning in ChangeGate.WarningsOf(findings, consent))
            await responses.WriteAsync(new VolumeProgress { Warning = warning }, cancellation);
    }

    // The replicas that follow the volume may leave other ones behind, which have no name.
    private static Operation[] TrialOfMove(string volume, Node from, Node to)
    {
        var hold = new HoldVolume { Name = volume, NodeId = from.Id, Reason = "is being moved", Stop = true };
        var move = new ReleaseVolume { Name = volume, NodeId = from.Id, MovedTo = to.Id, Arrival = "trial" };
        return [new Operation { HoldVolume = hold }, new Operation { ReleaseVolume = move }];
    }

    private Task<VolumeHold> HoldAsync(
        VolumeProposals changes, string volume, Node node, string reason, bool stop, CancellationToken cancellation) =>
        VolumeHold.TakeAsync(changes, store, volume, node, reason, stop, cancellation);

    public Node Target(Volume volume, string name)
    {
        var to = Lookup.Node(store.State, name);
        if (volume.Copies.Any(c => c.NodeId == to.Id && !c.LeftBehind))
            throw Refusals.Precondition($"volume {volume.Name} is on {to.Hostname} already");
        return to.Status == NodeStatus.NodeReady && to.Availability == Availability.Active ? to
            : throw Refusals.Precondition(
                $"node {to.Hostname} is {(to.Status == NodeStatus.NodeReady ? "drained" : "down")}: "
                + "no replica could run there with the volume");
    }

    // If the transfer fails, removes the data that the new node has received, because it takes space. If this server is
    // no longer the leader, the data stays. A later leader may have completed the move, and the data would then be the
    // volume itself.
    public static async Task<VolumeSum> DeclinedOnFailureAsync(
        LeaderWork work, Node node, string volume, string arrival, Func<Task<VolumeSum>> transfer)
    {
        try
        {
            return await transfer();
        }
        catch when (!work.Lost.IsCancellationRequested)
        {
            await TryAskAsync(new VolumeStreams(work.Streams), node, new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeDecline, Arrival = arrival });
            throw;
        }
    }

    // Tells the node to use the received copy as the volume's data now. If this fails, the node does so itself when the
    // first replica starts.
    public static Task<string?> FinishArrivalAsync(VolumeStreams streams, Node node, string volume, string arrival) =>
        TryAskAsync(streams, node, new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeSettle, Arrival = arrival });

    /// <returns>The reason why the old files still exist, or an empty text if they were removed.</returns>
    private async Task<string> RemoveOldAsync(
        VolumeStreams streams, VolumeProposals changes, string volume, Node from)
    {
        if (DataPaths.IsPath(volume))
            return $"the old files stay in {volume} on {from.Hostname}, where no replica gets them; delete them, and "
                + $"run `orc volume rm --node {from.Hostname} {volume}`";
        var removal = new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeRemove, KeepsFiles = true };
        if ((DataRules.WhyNotDelete(store.State, store.State.Volumes[volume], from.Id)?.Problem
            ?? await TryAskAsync(streams, from, removal)) is { } problem)
            return $"the old files are still on {from.Hostname} ({problem}); remove them with `orc volume rm --node "
                + $"{from.Hostname} {volume}`";
        await changes.ProposeAsync(
            new Operation { ForgetVolume = new ForgetVolume { Name = volume, NodeId = from.Id } });
        return "";
    }

    /// <returns>The error, or null if the call succeeded.</returns>
    public static async Task<string?> TryAskAsync(VolumeStreams streams, Node node, VolumeCall call)
    {
        using var limit = new TimeLimit(s_patience);
        try
        {
            await streams.AskAsync(node, call, limit.Token);
            return null;
        }
        catch (RpcException e)
        {
            return e.Status.Detail;
        }
        catch (OperationCanceledException)
        {
            return $"node {node.Hostname} does not answer within {limit}";
        }
    }

    private string WithWarnings(string left, string volume, Node target) =>
        string.Join("; ", MoveWarnings.Of(store.State, volume, target).Append(left).Except([""]));
}
