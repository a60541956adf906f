using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>Sends an archive to the node of a volume.</summary>
internal sealed class TarUpload(LeaderWork work, RestoredTar archive, TransferProgress progress)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    private RestorePlace Place => archive.Place;

    public IncomingVolume ToIncoming() => new IncomingVolume(Place, SendAsync) { NeededBytes = archive.NeededBytes };

    /// <summary>Sends the files of a copy, which must leave room for production.</summary>
    public Task<VolumeSum> SendSparingAsync(string arrival, CancellationToken cancellation) => UploadAsync(
        archive.Tar,
        new VolumeCall(WriteOf(Place.Volume, arrival))
        {
            SparesRoom = true, KeepsFiles = true, NeededBytes = archive.NeededBytes,
        },
        cancellation);

    // The new files of a path or a device arrive inside of it, where its containers could tamper with them. So
    // they wait on the agent's disk. Without room there, they arrive after the stop.
    private async Task<VolumeSum> SendAsync(SwitchPart part, CancellationToken cancellation)
    {
        var write = WriteOf(Place.Volume, part.Arrival);
        write.WhileUsed = part.IsUsed;
        if (!part.IsUsed || !Place.ArrivesInside || Place.Replaces?.Id != Place.Node.Id)
            return await UploadAsync(archive.Tar, write, cancellation);
        try
        {
            var staged = await TryStageAsync(part, cancellation);
            await part.AwaitStopAsync(cancellation);
            if (staged is null)
                return await UploadAsync(archive.Again ?? archive.Tar, write, cancellation);
            write.FromArrival = part.Stage;
            await _streams.AskAsync(Place.Node, write, cancellation);
            return staged;
        }
        finally
        {
            var decline = new VolumeCall { Name = part.Stage, Verb = VolumeVerb.VolumeDecline, Arrival = part.Stage };
            await _streams.TryAskAsync(Place.Node, decline);
        }
    }

    // The node may refuse the files after all, so only an archive that can be read again goes this way.
    private async Task<VolumeSum?> TryStageAsync(SwitchPart part, CancellationToken cancellation)
    {
        if (archive.Again is null
            || (await _streams.LocateAsync(Place.Node, part.Stage, cancellation)).FreeBytes < 2 * part.PathBytes)
            return null;
        try
        {
            return await UploadAsync(archive.Tar, WriteOf(part.Stage, part.Stage), cancellation);
        }
        catch (NodeRefusalException)
        {
            return null;
        }
    }

    private VolumeCall WriteOf(string volume, string arrival) => new VolumeCall
    {
        Name = volume, Verb = VolumeVerb.VolumeWrite, Arrival = arrival,
        Replaces = PathTransfers.Replaces(work.Store.State, volume, Place.Node),
    };

    private async Task<VolumeSum> UploadAsync(
        IAsyncEnumerable<VolumeData> tar, VolumeCall write, CancellationToken cancellation)
    {
        await progress.ContinueAsync($"writes to {Place.Node.Hostname}", cancellation);
        using var target = await _streams.OpenAsync(Place.Node, write, cancellation);
        var answer = VolumeStreams.AnswerAsync(Place.Node, target, cancellation);
        await using var pieces = tar.GetAsyncEnumerator(cancellation);
        while (!answer.IsCompleted && await pieces.MoveNextAsync())
        {
            var data = pieces.Current;
            await progress.ReportAsync(data, cancellation);
            if (data.KindCase is VolumeData.KindOneofCase.Tar or VolumeData.KindOneofCase.End)
                await VolumeStreams.WriteAsync(Place.Node, target, data, cancellation);
            if (data.KindCase == VolumeData.KindOneofCase.End)
                break;
        }
        return (await answer).Sum
            ?? throw Refusals.Precondition($"node {Place.Node.Hostname} did not say what it wrote");
    }
}
