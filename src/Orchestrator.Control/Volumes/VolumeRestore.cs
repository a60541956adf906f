using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Replaces the files of volumes by those of archives. All volumes change in a single step, and none changes
/// unless each archive has its end.</summary>
internal sealed class VolumeRestore(LeaderWork work, VolumeProposals changes, TransferProgress progress)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    /// <summary>True if the replicas run on until the files have arrived, as far as the nodes allow that.</summary>
    public bool ArrivesFirst { private get; init; }

    /// <summary>Further copies that no replica may use while the volumes change.</summary>
    public IReadOnlyList<(string Volume, Node Node)> AlsoHeld { private get; init; } = [];

    /// <returns>The sum of each archive.</returns>
    public async Task<List<VolumeSum>> RunAsync(
        IReadOnlyList<RestoredTar> tars, bool stops, CancellationToken cancellation)
    {
        using var transfer = work.Get<RunningTransfers>().Begin(work.Store.State);
        var parts = tars.Select(tar => new Part(tar, transfer.NewArrival(), transfer.NewArrival())).ToList();
        await CheckRoomAsync(parts, cancellation);
        await progress.BeginAsync($"writes to {tars[0].Place.Node.Hostname}", cancellation);
        await using var holds = new VolumeHolds(changes, work.Store);
        try
        {
            // The volumes come first, because a path can do without room on the agent's disk.
            foreach (var part in parts.Where(_ => ArrivesFirst).OrderBy(part => part.IsPath))
                await ReceiveEarlyAsync(part, parts, cancellation);
            await HoldAsync(holds, parts, stops, cancellation);
            foreach (var part in parts.Where(part => part.Sum is null || part.IsStaged))
                await ReceiveLateAsync(part, cancellation);
            await holds.EndAsync(
                [.. parts.Select(part => part.Place.Switch(part.Arrival)), .. AlsoHeld.Select(Release)]);
        }
        // A later leader may have made the change, and the received files would then be the volumes themselves.
        catch when (!work.Lost.IsCancellationRequested)
        {
            await Task.WhenAll(parts.Select(part => TellAsync(part.Place, part.Arrival, VolumeVerb.VolumeDecline))
                .Concat(parts.Where(part => part.IsStaged).Select(DeclineStagedAsync)));
            throw;
        }
        await Task.WhenAll(parts.Select(part => TellAsync(part.Place, part.Arrival, VolumeVerb.VolumeSettle)));
        return parts.ConvertAll(part => part.Sum!);
    }

    public async Task<VolumePlace> LocateAsync(RestorePlace place, CancellationToken cancellation)
    {
        var call = new VolumeCall { Name = place.Volume, Verb = VolumeVerb.VolumeLocate };
        return (await _streams.AskAsync(place.Node, call, cancellation)).Place;
    }

    /// <summary>Fails if the node would refuse a restore.</summary>
    public async Task<VolumePlace> CheckAsync(RestorePlace place, CancellationToken cancellation)
    {
        PathTransfers.Check(work.Store.State, place.Volume, place.Replaces, place.Node);
        var call = new VolumeCall { Name = place.Volume, Verb = VolumeVerb.VolumeCheck };
        call.Replaces = PathTransfers.Replaces(work.Store.State, place.Volume, place.Node);
        return (await _streams.AskAsync(place.Node, call, cancellation)).Place;
    }

    // The present files stay until the new ones are complete, so a disk that is too small would only fill up.
    internal static void RefuseSmallDisk(RestoredTar tar, VolumePlace? found, long takenBytes = 0)
    {
        if (found is { FreeBytes: > 0 } && found.FreeBytes - takenBytes < tar.NeededBytes)
            throw Refusals.Precondition(
                $"volume {tar.Place.Volume} needs {Amount.Bytes(tar.NeededBytes)} beside its present files, but "
                + $"{tar.Place.Node.Hostname} has {Amount.Bytes(found.FreeBytes - takenBytes)}"
                + $"{(takenBytes > 0 ? " beside the other new volumes" : "")}; make room there, and try again");
    }

    private Task<string?> TellAsync(RestorePlace place, string arrival, VolumeVerb verb) => VolumeTransfers.TryAskAsync(
        _streams, place.Node, new VolumeCall { Name = place.Volume, Verb = verb, Arrival = arrival });

    private Task<string?> DeclineStagedAsync(Part part) =>
        TellAsync(part.Place with { Volume = part.Stage }, part.Stage, VolumeVerb.VolumeDecline);

    // All new files lie beside the present ones at the same time.
    private async Task CheckRoomAsync(List<Part> parts, CancellationToken cancellation)
    {
        foreach (var (index, part) in parts.Index().Where(each => ArrivesFirst || each.Item.Tar.NeededBytes > 0))
        {
            part.Found = await LocateAsync(part.Place, cancellation);
            var taken = parts.Take(index)
                .Where(other => other.Place.Node.Id == part.Place.Node.Id && other.Found?.Disk == part.Found?.Disk);
            RefuseSmallDisk(part.Tar, part.Found, taken.Sum(other => other.Tar.NeededBytes));
        }
    }

    // The new files of a path arrive inside of it, where its containers could tamper with them. So they wait on the
    // agent's disk. Without room there, the files arrive after the stop.
    private async Task ReceiveEarlyAsync(Part part, List<Part> all, CancellationToken cancellation)
    {
        var (place, write) = (part.Place, WriteOf(part.Place, part.Arrival));
        if (place.Replaces?.Id != place.Node.Id || !part.IsPath)
        {
            write.WhileUsed = true;
            part.Sum = await ReceiveAsync(part.Tar, write, cancellation);
            return;
        }
        var stage = place with { Volume = part.Stage };
        var waiting = all.Where(each => each.IsPath && each.Place.Node.Id == place.Node.Id);
        if ((await LocateAsync(stage, cancellation)).FreeBytes < 2 * waiting.Sum(each => each.Tar.NeededBytes))
            return;
        try
        {
            part.IsStaged = true;
            part.Sum = await ReceiveAsync(part.Tar, WriteOf(stage, part.Stage), cancellation);
        }
        catch (NodeRefusalException)
        {
            part.IsStaged = false;
        }
    }

    private async Task HoldAsync(VolumeHolds holds, List<Part> parts, bool stops, CancellationToken cancellation)
    {
        var replaced = parts.Select(part => part.Place).Where(place => place.Replaces is not null).ToList();
        await Task.WhenAll(
            holds.TakeAllAsync(
                replaced.Select(place => (place.Volume, place.Replaces!)), "is being restored", stops, cancellation),
            holds.TakeAllAsync(AlsoHeld, "waits for the restore of its stack", stops, cancellation));
        if (ArrivesFirst && replaced.Find(HasMoved) is { } moved)
            throw Refusals.Precondition($"volume {moved.Volume} was moved meanwhile; try again");
    }

    private bool HasMoved(RestorePlace place) =>
        work.Store.State.Volumes.GetValueOrDefault(place.Volume)?.On(place.Replaces!.Id) is not { LeftBehind: false };

    private async Task ReceiveLateAsync(Part part, CancellationToken cancellation)
    {
        var write = WriteOf(part.Place, part.Arrival);
        if (!part.IsStaged)
        {
            part.Sum = await ReceiveAsync(part.Tar, write, cancellation);
            return;
        }
        write.FromArrival = part.Stage;
        await _streams.AskAsync(part.Place.Node, write, cancellation);
        await DeclineStagedAsync(part);
    }

    private static Operation Release((string Volume, Node Node) copy) =>
        new Operation { ReleaseVolume = new ReleaseVolume { Name = copy.Volume, NodeId = copy.Node.Id } };

    private VolumeCall WriteOf(RestorePlace place, string arrival) => new VolumeCall
    {
        Name = place.Volume, Verb = VolumeVerb.VolumeWrite, Arrival = arrival,
        Replaces = PathTransfers.Replaces(work.Store.State, place.Volume, place.Node),
    };

    private async Task<VolumeSum> ReceiveAsync(RestoredTar archive, VolumeCall write, CancellationToken cancellation)
    {
        var (place, tar, shown) = (archive.Place, archive.Tar, archive.Progress ?? progress);
        await shown.ContinueAsync($"writes to {place.Node.Hostname}", cancellation);
        using var target = await _streams.OpenAsync(place.Node, write, cancellation);
        var answer = VolumeStreams.AnswerAsync(place.Node, target, cancellation);
        await using var pieces = tar.GetAsyncEnumerator(cancellation);
        while (!answer.IsCompleted && await pieces.MoveNextAsync())
        {
            var data = pieces.Current;
            await shown.ReportAsync(data, cancellation);
            if (data.KindCase is VolumeData.KindOneofCase.Tar or VolumeData.KindOneofCase.End)
                await VolumeStreams.WriteAsync(place.Node, target, data, cancellation);
            if (data.KindCase == VolumeData.KindOneofCase.End)
                break;
        }
        return (await answer).Sum
            ?? throw Refusals.Precondition($"node {place.Node.Hostname} did not say what it wrote");
    }

    /// <param name="Stage">Names the files of a path while they wait on the agent's disk.</param>
    private sealed record Part(RestoredTar Tar, string Arrival, string Stage)
    {
        public RestorePlace Place => Tar.Place;

        public bool IsPath => DataPaths.IsPath(Place.Volume);

        public VolumePlace? Found { get; set; }

        public bool IsStaged { get; set; }

        public VolumeSum? Sum { get; set; }
    }
}
