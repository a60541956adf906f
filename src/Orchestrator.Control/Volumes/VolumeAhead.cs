using System.Runtime.CompilerServices;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Reads files from a volume while its replicas run. Together they show no moment, but each has a key that
/// holds only while the file stays as it was read.</summary>
/// <param name="nodeName">Names the node if the volume has several copies, and may be empty.</param>
internal sealed class VolumeAhead(LeaderWork work, string name, string nodeName)
{
    public async IAsyncEnumerable<VolumeData> ReadAsync(
        KnownKeys known, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (volume, copy, node) = VolumeLookup.Files(work.Store.State, name, nodeName);
        // Only a hold lets a node mount a shared device, and this read has none.
        if (SharedData.IsExclusive(work.Store.State, volume.Name))
            yield break;
        var call = new VolumeCall { Name = volume.Name, Verb = VolumeVerb.VolumeReadAhead, Arrival = copy.Arrival };
        using var source = await new VolumeStreams(work.Streams).OpenAsync(node, call, cancellation);
        await foreach (var data in KnownKeys.ReadAsync(node, source, [known], cancellation))
            yield return data;
    }
}
