using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Puts the files of a tar into a volume, whose replicas continue to run.</summary>
/// <param name="nodeName">Names the node if the volume has several copies, and may be empty.</param>
internal sealed class VolumeAddition(LeaderWork work, string name, string nodeName)
{
    public async Task<VolumeSum> RunAsync(
        IAsyncEnumerable<VolumeData> tar, bool overwrites, CancellationToken cancellation)
    {
        var (volume, copy, node) = Find();
        if (volume.IsSingleFile(copy) || SharedData.IsExclusive(work.Store.State, volume.Name))
            throw Refusals.Precondition(
                $"{name} takes no single files; `orc volume backup restore {name} --stop` replaces all of it");
        var call = new VolumeCall
        {
            Name = volume.Name, Verb = VolumeVerb.VolumeAddFiles, Arrival = copy.Arrival, Overwrites = overwrites,
        };
        using var target = await new VolumeStreams(work.Streams).OpenAsync(node, call, cancellation);
        var answer = VolumeStreams.AnswerAsync(node, target, cancellation);
        await foreach (var data in tar.TakeWhile(_ => !answer.IsCompleted).WithCancellation(cancellation))
        {
            // The search can take long, and the files must not go to a copy that has been replaced meanwhile.
            if (data.End && Find() is var now && (now.Node.Id, now.Copy.Arrival) != (node.Id, copy.Arrival))
                throw Refusals.Precondition($"volume {name} has been moved or restored meanwhile; try again");
            if (data.KindCase is VolumeData.KindOneofCase.Tar or VolumeData.KindOneofCase.End)
                await VolumeStreams.WriteAsync(node, target, data, cancellation);
        }
        return (await answer).Sum;
    }

    private (Volume Volume, VolumeCopy Copy, Node Node) Find()
    {
        var found = VolumeLookup.Files(work.Store.State, name, nodeName);
        return found.Copy.Held.Length == 0 ? found
            : throw Refusals.Precondition($"volume {name} {found.Copy.Held}; try again when that has ended");
    }
}
