using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>The transfer of one volume in a <see cref="VolumeSwitch"/>. It pauses where it needs stopped replicas.
/// </summary>
internal sealed class SwitchPart(IncomingVolume incoming, RunningTransfers.Transfer transfer)
{
    private readonly TaskCompletionSource _waits = NewSignal(), _isStopped = NewSignal();
    private Task<VolumeSum> _sending = Task.FromResult(new VolumeSum());

    public RestorePlace Place => incoming.Place;

    public long NeededBytes => incoming.NeededBytes;

    /// <summary>The name of the received files on their node.</summary>
    public string Arrival { get; } = transfer.NewArrival();

    /// <summary>Names the files of a path while they wait on the agent's disk.</summary>
    public string Stage { get; } = transfer.NewArrival();

    /// <summary>True if replicas may use the present files until <see cref="AwaitStopAsync"/> returns.</summary>
    public bool IsUsed { get; init; }

    /// <summary>The room that all paths of the switch need on this node.</summary>
    public long PathBytes { get; init; }

    /// <summary>Completes when the transfer has ended, in any way.</summary>
    public Task Ended => _sending;

    /// <summary>Is called by a source that can send the rest only after the replicas have stopped.</summary>
    public Task AwaitStopAsync(CancellationToken cancellation)
    {
        _waits.TrySetResult();
        return _isStopped.Task.WaitAsync(cancellation);
    }

    /// <summary>Returns when the transfer has ended, or waits for the stop.</summary>
    public Task BeginAsync(CancellationToken cancellation)
    {
        _sending = incoming.SendAsync(this, cancellation);
        return Task.WhenAny(_sending, _waits.Task).Unwrap();
    }

    public Task<VolumeSum> FinishAsync()
    {
        _isStopped.TrySetResult();
        return _sending;
    }

    private static TaskCompletionSource NewSignal() =>
        new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
}
