using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Gives volumes new files, for each move, restore and copying rename. The replicas run while the files
/// arrive. Then they stop, the last changes follow, and one change of the state switches all volumes. A failure before
/// that change leaves each volume as it was.</summary>
internal sealed class VolumeSwitch(LeaderWork work, VolumeProposals changes)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    /// <summary>Further copies that no replica may use while the volumes change.</summary>
    public IReadOnlyList<HeldCopy> AlsoHeld { private get; init; } = [];

    /// <summary>Further operations of the change that switches the volumes.</summary>
    public IReadOnlyList<Operation> AlsoChanged { private get; init; } = [];

    /// <summary>True if all volumes travel at once. Each one then needs a progress of its own.</summary>
    public bool IsParallel { private get; init; }

    /// <summary>Is asked before the replicas stop, because the cause may have ended during a long transfer.</summary>
    public Func<bool> IsWanted { private get; init; } = () => true;

    /// <summary>Stops further replicas, when the files have arrived and before the volumes' own users stop.</summary>
    public Func<CancellationToken, Task> StopOthers { private get; init; } = _ => Task.CompletedTask;

    private ClusterState State => work.Store.State;

    /// <param name="stops">True if replicas may be stopped. Otherwise none may use the volumes.</param>
    /// <returns>The sum of each volume's files.</returns>
    public async Task<VolumeSum[]> RunAsync(
        IReadOnlyList<IncomingVolume> all, bool stops, CancellationToken cancellation)
    {
        using var transfer = work.Get<RunningTransfers>().Begin(State);
        await CheckRoomAsync(all, cancellation);
        var parts = all.Select(incoming => new SwitchPart(incoming, transfer)
        {
            IsUsed = stops && incoming.Place.Replaces?.Status != NodeStatus.NodeDown,
            PathBytes = all.Where(other => other.Place.ArrivesInside && other.Place.Node.Id == incoming.Place.Node.Id)
                .Sum(other => other.NeededBytes),
        }).ToList();
        List<HeldCopy> held =
        [
            .. from incoming in all
               where incoming.Place.Replaces is not null
               select new HeldCopy(incoming.Place.Volume, incoming.Place.Replaces!, incoming.Reason),
            .. AlsoHeld,
        ];
        try
        {
            await SwitchAsync(parts, held, stops, cancellation);
        }
        // A later leader may have made the change, and the received files would then be the volumes themselves.
        catch when (!work.Lost.IsCancellationRequested)
        {
            await TellAsync(parts.FindAll(MayMount), VolumeVerb.VolumeDecline);
            throw;
        }
        // If a node misses this, it takes the files when the first replica starts.
        await TellAsync(parts.FindAll(part => !part.Place.IsReached), VolumeVerb.VolumeSettle);
        return await Task.WhenAll(parts.Select(part => part.FinishAsync()));
    }

    // The present files stay until the new ones are complete, so a disk that is too small would only fill up.
    internal static void RefuseSmallDisk(RestorePlace place, long neededBytes, VolumePlace found, long takenBytes = 0)
    {
        if (found.FreeBytes > 0 && found.FreeBytes - takenBytes < neededBytes)
            throw Refusals.Precondition(
                $"volume {place.Volume} needs {Amount.Bytes(neededBytes)} beside its present files, but "
                + $"{place.Node.Hostname} has {Amount.Bytes(found.FreeBytes - takenBytes)}"
                + $"{(takenBytes > 0 ? " beside the other new volumes" : "")}; make room there, and try again");
    }

    private async Task CheckRoomAsync(IReadOnlyList<IncomingVolume> all, CancellationToken cancellation)
    {
        var taken = new List<(string NodeId, VolumePlace Found, long Bytes)>();
        var measured = all.Where(each => each is { NeededBytes: > 0, Place.IsReached: false });
        foreach (var (place, bytes) in measured.Select(each => (each.Place, each.NeededBytes)))
        {
            var found = await _streams.LocateAsync(place.Node, place.Volume, cancellation);
            var beside = taken.Where(other => other.NodeId == place.Node.Id && other.Found.Disk == found.Disk);
            RefuseSmallDisk(place, bytes, found, beside.Sum(other => other.Bytes));
            taken.Add((place.Node.Id, found, bytes));
        }
    }

    private async Task SwitchAsync(
        List<SwitchPart> parts, List<HeldCopy> held, bool stops, CancellationToken cancellation)
    {
        var before = State;
        if (held.Find(copy => CopyOf(before, copy) is { Held.Length: > 0 }) is { } busy)
            throw Refusals.Precondition($"volume {busy.Volume} {CopyOf(before, busy)!.Held}; wait until that is done");
        // An early hold costs these copies no downtime, and its refusal saves the whole transfer.
        var isEarly = held.ToLookup(copy => !stops || copy.Node.Status == NodeStatus.NodeDown);
        await using var holds = new VolumeHolds(changes, work.Store);
        using var sending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            await holds.TakeAllAsync(isEarly[true], stops, cancellation);
            await ForEachAsync(parts, part => part.BeginAsync(sending.Token), cancellation);
            if (!IsWanted())
                throw Refusals.Precondition("the cause of the move has changed during the transfer");
            await StopOthers(cancellation);
            await holds.TakeAllAsync(isEarly[false], stops, cancellation);
            if (held.Find(copy => HasChanged(CopyOf(before, copy), CopyOf(State, copy))) is { } changed)
                throw Refusals.Precondition($"volume {changed.Volume} was moved or restored meanwhile; try again");
            await ForEachAsync(parts, part => part.FinishAsync(), cancellation);
            await Task.WhenAll(parts.Select(part => RefuseUsedAsync(part.Place, cancellation)));
            foreach (var part in parts.Where(part => part.Place.IsReached))
                await _streams.AskAsync(part.Place.Node, CallOf(part, VolumeVerb.VolumeSettle), work.Lost);
            await holds.EndAsync(
            [
                .. parts.Select(part => part.Place.Switch(part.Arrival)), .. AlsoChanged, .. AlsoHeld.Select(Release),
            ]);
        }
        finally
        {
            await sending.CancelAsync();
            await Task.WhenAll(parts.Select(part => part.Ended)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The volumes come first, because a path can do without room on the agent's disk.
    private Task ForEachAsync(List<SwitchPart> parts, Func<SwitchPart, Task> step, CancellationToken cancellation) =>
        Parallel.ForEachAsync(
            parts.OrderBy(part => part.Place.ArrivesInside),
            new ParallelOptions
            {
                MaxDegreeOfParallelism = IsParallel ? parts.Count : 1, CancellationToken = cancellation,
            },
            async (part, stop) => await step(part).WaitAsync(stop));

    // Only the node knows the containers that somebody has started by hand.
    private Task<VolumeData> RefuseUsedAsync(RestorePlace place, CancellationToken cancellation) => _streams.AskAsync(
        place.Node, new VolumeCall { Name = place.Volume, Verb = VolumeVerb.VolumeMeasure, Unused = true },
        cancellation);

    private Task<string?[]> TellAsync(List<SwitchPart> parts, VolumeVerb verb) =>
        Task.WhenAll(parts.Select(part => _streams.TryAskAsync(part.Place.Node, CallOf(part, verb))));

    // The hold has ended, so another node may have mounted a shared device.
    private bool MayMount(SwitchPart part) => !SharedData.IsExclusive(State, part.Place.Volume);

    private static VolumeCall CallOf(SwitchPart part, VolumeVerb verb) =>
        new VolumeCall { Name = part.Place.Volume, Verb = verb, Arrival = part.Arrival };

    private static VolumeCopy? CopyOf(ClusterState state, HeldCopy copy) =>
        state.Volumes.GetValueOrDefault(copy.Volume)?.On(copy.Node.Id);

    private static bool HasChanged(VolumeCopy? before, VolumeCopy? now) =>
        (before?.Arrival, before?.LeftBehind) != (now?.Arrival, now?.LeftBehind);

    private static Operation Release(HeldCopy copy) =>
        new Operation { ReleaseVolume = new ReleaseVolume { Name = copy.Volume, NodeId = copy.Node.Id } };
}
