using System.Runtime.CompilerServices;
using Orchestrator.Control.Leading;
using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>A snapshot or files in the trash, from which a volume is restored.</summary>
/// <param name="Read">Names the snapshot or the files.</param>
/// <param name="Source">The node that has them.</param>
/// <param name="Place">The volume and the node that get them.</param>
/// <param name="AtMs">The time that the files show.</param>
internal sealed record KeptFiles(VolumeCall Read, Node Source, RestorePlace Place, long AtMs)
{
    public IncomingVolume ToIncoming(LeaderWork work, TransferProgress progress)
    {
        var streams = new VolumeStreams(work.Streams);
        return Place.ArrivesInside
            ? new TarUpload(work, new RestoredTar(Place, ReadAsync(streams)) { Again = ReadAsync(streams) }, progress)
                .ToIncoming()
            : new IncomingVolume(Place, (part, stop) => CopyAsync(streams, part.Arrival, progress, stop));
    }

    private async IAsyncEnumerable<VolumeData> ReadAsync(
        VolumeStreams streams, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using var source = await streams.OpenAsync(Source, Read, cancellation);
        await foreach (var data in VolumeStreams.ReadAsync(Source, source, cancellation))
            yield return data;
    }

    private async Task<VolumeSum> CopyAsync(
        VolumeStreams streams, string arrival, TransferProgress progress, CancellationToken cancellation)
    {
        var call = new VolumeCall(Read) { Arrival = arrival };
        var source = call.Snapshot.Length > 0 ? $"snapshot {call.Snapshot}" : $"the replaced files {call.ReplacedId}";
        await progress.BeginAsync($"reads {source} on {Source.Hostname}", cancellation);
        if (Source.Id == Place.Node.Id && call.Snapshot.Length > 0)
        {
            call.Verb = VolumeVerb.VolumeClone;
            return (await streams.AskAsync(Source, call, cancellation)).Sum;
        }
        // The copy gets the name of its arrival, so that the volume can stay in use until the switch.
        return await new NodeToNode(streams, Source, Place.Node, progress) { Name = arrival }
            .RunAsync(call, arrival, () => Task.CompletedTask, cancellation);
    }
}
