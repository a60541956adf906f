using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Copies the files of a volume from one node to another.</summary>
internal sealed class NodeToNode(VolumeStreams streams, Node from, Node to, TransferProgress progress)
{
    /// <summary>Has the meaning of <see cref="VolumeCall.Replaces"/>.</summary>
    public bool Replaces { get; init; }

    /// <summary>The name of the volume on the receiving node, if it differs.</summary>
    public string? Name { get; init; }

    /// <summary>Copies a volume that replicas may still write, and its last changes after their stop.</summary>
    public Task<VolumeSum> FollowAsync(
        ClusterState state, Volume volume, VolumeCopy copy, SwitchPart part, CancellationToken cancellation)
    {
        async Task AwaitStopAsync()
        {
            var limit = VolumeHold.LongestWait(state, volume.Name, from.Id).TotalSeconds;
            await progress.BeginAsync(
                FormattableString.Invariant($"waits until nothing uses it on {from.Hostname}, at most {limit:0} s"),
                cancellation);
            await part.AwaitStopAsync(cancellation);
            await progress.BeginAsync("copies the last changes", cancellation);
        }
        var read = new VolumeCall
        {
            Name = volume.Name, Arrival = copy.Arrival, Unused = !part.IsUsed, Passes = part.IsUsed,
        };
        return RunAsync(read, part.Arrival, AwaitStopAsync, cancellation);
    }

    /// <param name="read">The request to the sending node. If <c>Passes</c> is set, containers may still write to the
    /// volume at first. After they have stopped, the node sends what has changed.</param>
    /// <param name="arrival">The name of the copy on the receiving node.</param>
    /// <param name="stopWriters">Called when the containers that use the volume must stop.</param>
    /// <param name="cancellation">Stops the copying.</param>
    /// <exception cref="Grpc.Core.RpcException">A node refused the request, or the received data differs from the sent
    /// data.</exception>
    public async Task<VolumeSum> RunAsync(VolumeCall read, string arrival, Func<Task> stopWriters, CancellationToken cancellation)
    {
        using var source = await streams.OpenAsync(from, read, cancellation);
        await using var data = VolumeStreams.ReadAsync(from, source, cancellation).GetAsyncEnumerator(cancellation);
        var size = await data.MoveNextAsync() ? data.Current : throw Refusals.Precondition($"node {from.Hostname} sent nothing");
        await progress.ReportAsync(size, cancellation);
        var write = new VolumeCall
        {
            Name = Name ?? read.Name, Verb = VolumeVerb.VolumeWrite, Arrival = arrival, Passes = read.Passes,
            NeededBytes = size.NeededBytes, NeededFiles = size.NeededFiles,
            Replaces = Replaces, KeepsFiles = read.ReplacedId.Length > 0 || read.ReadsArrival,
            SparesRoom = read.ReadsArrival,
        };
        using var target = await streams.OpenAsync(to, write, cancellation);
        var answer = VolumeStreams.AnswerAsync(to, target, cancellation);
        VolumeSum? sent = null;
        // The receiving node reports an error early if it has not enough room. Then the loop ends, and the rest is not
        // sent.
        while (!answer.IsFaulted && await data.MoveNextAsync())
        {
            if (data.Current.Ready)
                await ContinueAsync(source, stopWriters, cancellation);
            else
                await PassOnAsync(target, data.Current, cancellation);
            sent = data.Current.Sum ?? sent;
        }
        var written = (await answer).Sum;
        return written is not null && written.Equals(sent) ? written
            : throw Refusals.Precondition(
                $"the copy on {to.Hostname} ({written}) differs from the data on {from.Hostname} ({sent}), so nothing "
                + "was changed; try again");
    }

    private async Task ContinueAsync(AgentStream source, Func<Task> stopWriters, CancellationToken cancellation)
    {
        await stopWriters();
        await VolumeStreams.WriteAsync(from, source, new VolumeData { Ready = true }, cancellation);
    }

    private async Task PassOnAsync(AgentStream target, VolumeData data, CancellationToken cancellation)
    {
        await progress.ReportAsync(data, cancellation);
        if (data.KindCase is VolumeData.KindOneofCase.Tar or VolumeData.KindOneofCase.End or VolumeData.KindOneofCase.Pass)
            await VolumeStreams.WriteAsync(to, target, data, cancellation);
    }
}
