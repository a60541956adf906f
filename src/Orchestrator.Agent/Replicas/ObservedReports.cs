using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Collects what must be reported to the leader: the newest state of each replica, and the revision of the endpoints
/// that this node has applied.
/// </summary>
public sealed class ObservedReports : IDisposable
{
    private readonly Lock _lock = new();
    private readonly SemaphoreSlim _arrived = new(0, 1);
    private Dictionary<string, Observed> _pending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, PulledImage> _pulled = new(StringComparer.Ordinal);
    private readonly Dictionary<string, KeptManifestReport> _kept = new(StringComparer.Ordinal);
    private ulong _endpointsRevision;
    private Task? _waiting;

    /// <summary>Reports the new state of a replica. The caller must not modify <paramref name="observed"/> afterwards,
    /// because it is sent later.</summary>
    public void Put(string replicaId, Observed observed)
    {
        lock (_lock)
        {
            if (!_pending.TryGetValue(replicaId, out var known) || known.State <= observed.State)
                _pending[replicaId] = observed.Shortened();
            Wake();
        }
    }

    /// <summary>Reports the result of an image pull that the server has requested.</summary>
    public void Put(PulledImage pulled)
    {
        lock (_lock)
        {
            _pulled[pulled.ReplicaId] = pulled;
            Wake();
        }
    }

    /// <summary>Reports whether this node stores an image manifest for the cluster's registry.</summary>
    public void Put(KeptManifestReport kept)
    {
        lock (_lock)
        {
            _kept[kept.Digest] = kept;
            Wake();
        }
    }

    /// <summary>
    /// Reports that the kernel has the rules for all services and their backends up to this revision. The servers then
    /// know that this node sends no more requests to backends that were removed before.
    /// </summary>
    public void Confirm(ulong revision)
    {
        lock (_lock)
        {
            _endpointsRevision = revision;
            Wake();
        }
    }

    /// <returns>False if there was no new report in time.</returns>
    public async Task<bool> WaitAsync(TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        Task waiting;
        // The wait of an earlier call may still run, because that call reached its timeout. Use this wait again.
        // Otherwise it would take the next signal, and the present call would miss the signal.
        lock (_lock)
            waiting = _waiting ??= AwaitArrivalAsync();
        await waiting.WaitAsync(timeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        cancellationToken.ThrowIfCancellationRequested();
        if (!waiting.IsCompleted)
            return false;
        lock (_lock)
            if (_waiting == waiting)
                _waiting = null;
        return true;
    }

    public ObservedReport Take()
    {
        lock (_lock)
        {
            var report = new ObservedReport { EndpointsRevision = _endpointsRevision };
            report.Replicas.AddRange(_pending.Select(p => new SetObservedReport { ReplicaId = p.Key, Observed = p.Value }));
            report.Pulled.AddRange(_pulled.Values);
            report.Kept.AddRange(_kept.Values);
            _pulled.Clear();
            _kept.Clear();
            (_pending, _endpointsRevision) = (new Dictionary<string, Observed>(StringComparer.Ordinal), 0);
            return report;
        }
    }

    /// <summary>
    /// Ends a running call of <see cref="WaitAsync"/>, so that the session checks at once for new reports.
    /// </summary>
    public void Nudge()
    {
        lock (_lock)
            Wake();
    }

    public void Dispose() => _arrived.Dispose();

    private async Task AwaitArrivalAsync() => await _arrived.WaitAsync(CancellationToken.None);

    private void Wake()
    {
        if (_arrived.CurrentCount == 0)
            _arrived.Release();
    }
}
