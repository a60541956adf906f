using Orchestrator.Model.Fencing;

namespace Orchestrator.Agent.Replicas;

/// <summary>Detects that this machine was paused, as a virtual machine can be. The servers may have replaced its
/// replicas meanwhile, so the pause is remembered until they have confirmed the replicas here.</summary>
/// <param name="nowMs">A clock that continues while the machine sleeps.</param>
internal sealed class MachinePauses(Func<long> nowMs)
{
    private readonly Lock _lock = new();
    private AnswerTime? _answered;
    private MachinePause? _last;
    private TaskCompletionSource _noticed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// The last pause of this machine. Null if there was none, or if a server has confirmed the replicas since.
    /// </summary>
    public MachinePause? Last
    {
        get
        {
            lock (_lock)
                return _last;
        }
    }

    /// <summary>Returns this machine's time, and a time that the cluster has surely reached. A slow answer and a pause
    /// of the machine both make that one earlier.</summary>
    public AnswerTime Now()
    {
        var ownMs = nowMs();
        lock (_lock)
            return new(_answered is { } last ? last.ClusterMs + ownMs - last.OwnMs : 0, ownMs);
    }

    /// <summary>Waits until a pause of this machine was detected, so that <see cref="Last"/> is not null.</summary>
    public Task AwaitAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
            return _noticed.Task.WaitAsync(cancellationToken);
    }

    /// <summary>
    /// Detects a pause of the machine. It compares this machine's clock with the cluster's at each answer of a server.
    /// </summary>
    /// <param name="clusterMs">The cluster's time, or 0 if the server does not know it.</param>
    public void Hear(long clusterMs)
    {
        if (clusterMs == 0)
            return;
        lock (_lock)
        {
            var now = new AnswerTime(clusterMs, nowMs());
            if (_answered is { } last && MachinePause.Between(last, now) is { } pause)
                Note(pause);
            _answered = now;
        }
    }

    /// <summary>
    /// Treats the machine as paused, because an earlier agent froze containers after a pause and ended before it could
    /// resume them.
    /// </summary>
    public void GoOn()
    {
        lock (_lock)
            Note(new(nowMs(), 0));
    }

    /// <summary>
    /// Forgets the pause if the confirmed heartbeat was sent after it, because the servers then know that this node is
    /// back. Call this only when the node has applied all assignments that came before the confirmation.
    /// </summary>
    /// <param name="sentMs">The time at which the confirmed heartbeat was sent.</param>
    public void Confirm(long sentMs)
    {
        lock (_lock)
        {
            if (_last?.IsOver(sentMs) != true)
                return;
            _last = null;
            _noticed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    // If the machine pauses twice before a server confirms its replicas, keep the length of the longer pause. The
    // longer the pause was, the more replicas the servers may have replaced.
    private void Note(MachinePause pause)
    {
        _last = pause with { SilentMs = Math.Max(pause.SilentMs, _last?.SilentMs ?? 0) };
        _noticed.TrySetResult();
    }
}
