using System.Runtime.CompilerServices;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>Reads volumes of one node as they all are at one moment. A database may have its log in a second one.
/// </summary>
internal sealed class JointSnapshot(
    LeaderWork work, VolumeProposals changes, IReadOnlyList<SnapshotVolumeRequest> requests)
{
    private const string Reason = "is being backed up";

    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    /// <summary>Returns the files that the tar of a request may lack, given the position of that request.</summary>
    public Func<int, KnownKeys?> KnownOf { private get; init; } = _ => null;

    /// <summary>If it is set, the volumes show the same moment as the other groups of their stack.</summary>
    public MomentSeat? Seat { private get; init; }

    /// <summary>Returns the tar of each volume, which must be read before the next one.</summary>
    /// <param name="copied">Called if the node has copies of its own, so that the volumes may change again.</param>
    public IAsyncEnumerable<IAsyncEnumerable<VolumeData>> ReadAsync(Action? copied, CancellationToken cancellation) =>
        Seat is null ? ReadApartAsync(copied, cancellation) : ReadSeatedAsync(Seat, copied, cancellation);

    private async IAsyncEnumerable<IAsyncEnumerable<VolumeData>> ReadSeatedAsync(
        MomentSeat seat, Action? copied, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var transfer = work.Get<RunningTransfers>().Begin(work.Store.State);
        var joins = await seat.JoinAsync(cancellation);
        var ((node, orders), isRefused) = (OrdersOf(transfer), false);
        try
        {
            if (joins && await TryMeetAsync(seat, node, orders, cancellation) is { } answer)
            {
                copied?.Invoke();
                await seat.EndCopyAsync(answer.HasMissedMoment, cancellation);
                foreach (var (index, order) in orders.Index())
                    yield return ReadAsync(node, ReadCopy(order), [KnownOf(index)], cancellation);
                yield break;
            }
            isRefused = true;
        }
        finally
        {
            // The others must not wait while a lost node fails to answer.
            if (!isRefused)
                seat.NoteCopy();
            await Task.WhenAll(orders.Where(_ => !isRefused)
                .Select(order => _streams.TryAskAsync(node, Decline(order))));
        }
        await seat.StepAsideAsync(cancellation);
        await foreach (var tar in ReadApartAsync(copied, cancellation))
            yield return NoteCopyAsync(seat, tar, cancellation);
    }

    /// <returns>Null if the node has refused before the pause, for example because it lacks room.</returns>
    private async Task<VolumeData?> TryMeetAsync(
        MomentSeat seat, Node node, List<CopiedVolume> orders, CancellationToken cancellation)
    {
        var call = new VolumeCall
        {
            Verb = VolumeVerb.VolumeCopy, IsBrief = true, JoinsMoment = true, Copied = { orders },
        };
        var known = Enumerable.Range(0, orders.Count).Select(KnownOf).ToList();
        await using var holds = new VolumeHolds(changes, work.Store);
        await holds.KeepOnAsync(orders.Select(order => order.Name), node, Reason);
        using var source = await _streams.OpenAsync(node, call, cancellation);
        var meeting = MeetAsync(seat, node, source, known, cancellation);
        // The stream of a node that is cut off can hang for long.
        if (await Task.WhenAny(meeting, source.SessionOver) != meeting)
            seat.NoteCopy();
        try
        {
            return await meeting;
        }
        catch (NodeRefusalException) when (seat.At is null)
        {
            return null;
        }
    }

    private static async Task<VolumeData> MeetAsync(
        MomentSeat seat, Node node, AgentStream source, List<KnownKeys?> known, CancellationToken cancellation)
    {
        VolumeData? last = null;
        await foreach (var data in KnownKeys.ReadAsync(node, source, known, cancellation))
        {
            last = data;
            if (data.Stage == CopyStage.None)
                continue;
            await seat.ReachAsync(data.Stage, cancellation);
            await VolumeStreams.WriteAsync(node, source, data, cancellation);
        }
        return last is { Copied: true } ? last
            : throw Refusals.Precondition($"node {node.Hostname} stopped answering before it was done");
    }

    // A node sends files only when later writes can no longer change them.
    private static async IAsyncEnumerable<VolumeData> NoteCopyAsync(
        MomentSeat seat, IAsyncEnumerable<VolumeData> tar, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var data in tar.WithCancellation(cancellation))
        {
            if (data.KindCase == VolumeData.KindOneofCase.Tar)
                seat.NoteCopy();
            yield return data;
        }
    }

    private (Node Node, List<CopiedVolume> Orders) OrdersOf(RunningTransfers.Transfer transfer)
    {
        var found = requests.Select(each => VolumeLookup.Files(work.Store.State, each.Name, each.Node)).ToList();
        if (found.Exists(each => each.Node.Id != found[0].Node.Id))
            throw Refusals.Precondition($"a service of volume {found[0].Volume.Name} has just moved; try again");
        var orders = found.Select((each, index) => new CopiedVolume
        {
            Name = each.Volume.Name, Arrival = each.Copy.Arrival, NewArrival = transfer.NewArrival(),
            SkipsKnown = KnownOf(index) is not null,
        });
        return (found[0].Node, [.. orders]);
    }

    private async IAsyncEnumerable<IAsyncEnumerable<VolumeData>> ReadApartAsync(
        Action? copied, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var transfer = work.Get<RunningTransfers>().Begin(work.Store.State);
        var ((node, orders), stops) = (OrdersOf(transfer), requests.Any(request => request.Stop));
        // Each read shows one moment. Copies are needed to join several reads, or if something waits for their end.
        var (isGroup, wantsCopies) = (orders.Count > 1, orders.Count > 1 || stops || copied is not null);
        await using var holds = new VolumeHolds(changes, work.Store);
        var names = orders.ConvertAll(order => order.Name);
        await (stops ? holds.TakeAsync(names, node, Reason, stop: true, cancellation)
            : holds.KeepOnAsync(names, node, Reason));
        try
        {
            var hasCopies = wantsCopies && await TryCopyAsync(node, orders, cancellation);
            if (hasCopies)
                await ReleaseAsync(holds, copied);
            else if (isGroup && !stops)
                await holds.ReplaceAsync(names, node, Reason, cancellation);
            foreach (var (index, order) in orders.Index())
                yield return ReadAsync(
                    node, hasCopies ? ReadCopy(order) : ReadVolume(order, isHeld: stops || isGroup), [KnownOf(index)],
                    cancellation);
        }
        finally
        {
            await Task.WhenAll(orders.Where(_ => wantsCopies)
                .Select(order => _streams.TryAskAsync(node, Decline(order))));
        }
    }

    /// <returns>False if the node cannot make the copies, but needs none, because no replica uses the volumes.
    /// </returns>
    private async Task<bool> TryCopyAsync(Node node, List<CopiedVolume> orders, CancellationToken cancellation)
    {
        try
        {
            var call = new VolumeCall { Verb = VolumeVerb.VolumeCopy, IsBrief = true, Copied = { orders } };
            var known = Enumerable.Range(0, orders.Count).Select(KnownOf).ToList();
            return await ReadAsync(node, call, known, cancellation).LastOrDefaultAsync(cancellation) is { Copied: true }
                ? true : throw Refusals.Precondition($"node {node.Hostname} stopped answering before it was done");
        }
        catch (NodeRefusalException)
            when (!orders.Exists(order => VolumeHold.UsersOf(work.Store.State, order.Name, node.Id).Any()))
        {
            return false;
        }
    }

    private static async Task ReleaseAsync(VolumeHolds holds, Action? copied)
    {
        await holds.DisposeAsync();
        copied?.Invoke();
    }

    private async IAsyncEnumerable<VolumeData> ReadAsync(
        Node node, VolumeCall read, IReadOnlyList<KnownKeys?> known,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var source = await _streams.OpenAsync(node, read, cancellation);
        await foreach (var data in KnownKeys.ReadAsync(node, source, known, cancellation))
            yield return data;
    }

    private static VolumeCall ReadVolume(CopiedVolume order, bool isHeld) =>
        new VolumeCall { Name = order.Name, Arrival = order.Arrival, Unused = isHeld, SkipsKnown = order.SkipsKnown };

    // The copy of a path lies beside the volumes, and not in that path. So these two calls use the name of the copy.
    private static VolumeCall ReadCopy(CopiedVolume order) =>
        new VolumeCall { Name = order.NewArrival, Arrival = order.NewArrival, ReadsArrival = true };

    private static VolumeCall Decline(CopiedVolume order) =>
        new VolumeCall { Name = order.NewArrival, Arrival = order.NewArrival, Verb = VolumeVerb.VolumeDecline };
}
