using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;

namespace Orchestrator.Control.PreviewCopies;

/// <summary>Carries out one step of a <see cref="CopyPlan"/>.</summary>
internal sealed class StepCopy(LeaderWork work, RunningTransfers.Transfer transfer, CopyStep step)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    public async Task<List<PreviewArrival>> RunAsync(CancellationToken cancellation)
    {
        // If the standby lags, the owner makes the copy.
        var snapshot = step.Group is null ? null : await new FreshSnapshot(work, step.Group).AwaitAsync(cancellation);
        var (node, target) = snapshot is null ? (step.Owner, step.Target) : (step.Group!.Standby!, step.Group.Standby!);
        var call = new VolumeCall
        {
            Verb = VolumeVerb.VolumeCopy, Copied = { step.Sources.Select(source => Order(source, snapshot)) },
        };
        if (!(await _streams.AskAsync(node, call, cancellation)).Copied)
            throw Refusals.Precondition($"node {node.Hostname} stopped answering before it was done");
        var arrivals = new List<PreviewArrival>();
        foreach (var (source, copied) in step.Sources.Zip(call.Copied))
            arrivals.Add(new PreviewArrival
            {
                Name = source.Wanted.Name, NodeId = target.Id,
                Arrival = target.Id == node.Id ? copied.NewArrival
                    : await SendAsync(source.Wanted.Name, copied.NewArrival, cancellation),
            });
        return arrivals;
    }

    private CopiedVolume Order(CopySource source, string? snapshot) => new CopiedVolume
    {
        Name = source.Wanted.Source, Arrival = source.Copy.Arrival, Snapshot = snapshot ?? "",
        NewArrival = transfer.NewArrival(),
    };

    private async Task<string> SendAsync(string name, string arrival, CancellationToken cancellation)
    {
        var read = new VolumeCall { Name = name, Arrival = arrival, ReadsArrival = true };
        var sent = transfer.NewArrival();
        await new NodeToNode(_streams, step.Owner, step.Target, TransferProgress.Unwatched())
            .RunAsync(read, sent, () => Task.CompletedTask, cancellation);
        return sent;
    }
}
