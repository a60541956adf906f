using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Leading;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Asks nodes for the sizes of volumes that are to move, and for their room on other nodes.</summary>
internal sealed class VolumeRooms(LeaderWork work)
{
    private const int AtOnce = 16;

    // Millions of files take longer, and the transfer checks the room in any case.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    /// <returns>The answers by volume and node. Those that have not come in time are null.</returns>
    public async Task<Func<string, string, VolumeRoom?>> AskAsync(
        IEnumerable<(string Volume, string NodeId)> questions, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(AnswerTimeout, cancellation);
        var answers = new ConcurrentDictionary<(string Volume, string NodeId), VolumeRoom?>();
        await Parallel.ForEachAsync(
            questions, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation },
            async (each, _) => answers[each] = await TryAskAsync(each.Volume, each.NodeId, limit.Token));
        return (volume, nodeId) => answers.GetValueOrDefault((volume, nodeId));
    }

    private async Task<VolumeRoom?> TryAskAsync(string name, string nodeId, CancellationToken limit)
    {
        var state = work.Store.State;
        if (state.Nodes.GetValueOrDefault(nodeId) is not { } node)
            return null;
        var isSource = state.Volumes.GetValueOrDefault(name) is { } volume
            && volume.On(nodeId) is { LeftBehind: false } copy && !volume.IsStale(copy);
        var call = new VolumeCall
        {
            Name = name, Verb = isSource ? VolumeVerb.VolumeMeasure : VolumeVerb.VolumeCheck,
            Replaces = PathTransfers.Replaces(state, name, node),
        };
        try
        {
            var answer = await _streams.AskAsync(node, call, limit);
            return new VolumeRoom(answer.SizeBytes, answer.Place?.FreeBytes ?? 0);
        }
        catch (NodeRefusalException refusal) when (!isSource)
        {
            return new VolumeRoom(Problem: refusal.Status.Detail);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            return null;
        }
    }
}
