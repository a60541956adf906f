using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;

namespace Orchestrator.Agent.Session;

/// <summary>
/// Limits how long this node may run replicas that must not run twice. The lease begins when the last confirmed
/// heartbeat was sent. At its end, the process that supervises containers (`orc-runtime keeper`) kills these replicas,
/// even if this agent no longer runs.
/// </summary>
/// <param name="nowMs">A clock that continues while the machine sleeps.</param>
/// <param name="renew">Sends the new start of the lease to `orc-runtime keeper`.</param>
internal sealed class NodeLease(Func<long> nowMs, Action<long> renew)
{
    private readonly Lock _lock = new();

    // After a restart, the agent does not know when the last confirmed heartbeat was sent, so begin with the present
    // time. `orc-runtime keeper` still knows the real time and enforces the lease.
    private long _heardMs = nowMs();
    private long _received, _applied;
    private (long SentMs, long Received)? _next;
    private long _admittedMs;

    /// <summary>
    /// Pauses of this machine. After a pause, replicas that must not run twice do not start until a server has
    /// confirmed the node.
    /// </summary>
    public MachinePauses Pauses { get; } = new(nowMs);

    /// <summary>
    /// Counts a message with assignments that has arrived. Until it is applied, no replica that must not run twice
    /// can start, because the message may move the replica to another node.
    /// </summary>
    public void Receive()
    {
        lock (_lock)
            _received++;
    }

    public void Apply(int count)
    {
        lock (_lock)
        {
            _applied += count;
            Admit();
        }
    }

    /// <summary>
    /// Renews the lease of the replicas that must not run twice, because a server has confirmed a heartbeat.
    /// </summary>
    /// <param name="sentMs">The time at which that heartbeat was sent, or 0 if there is none.</param>
    public void Confirm(long sentMs)
    {
        lock (_lock)
        {
            if (sentMs <= _heardMs)
                return;
            _heardMs = sentMs;
            _next ??= (sentMs, _received);
            Admit();
        }
        renew(sentMs);
    }

    /// <summary>Gives a container that has just started the renewals since its lease was taken. Otherwise it could be
    /// killed before <see cref="IsOver"/> lets it get its stop signal.</summary>
    public void CatchUp(ContainerLease lease)
    {
        long heardMs;
        lock (_lock)
            heardMs = _heardMs;
        if (heardMs > lease.FromMs)
            renew(heardMs);
    }

    /// <summary>Returns whether the replica must stop, because the servers have not confirmed this node for too
    /// long.</summary>
    public bool IsOver(ServiceSpec spec)
    {
        lock (_lock)
            return spec.IsFenced() && nowMs() - _heardMs >= StableIdentity.FenceAfterMs(spec);
    }

    /// <summary>Gets the lease that a replica with a stable identity needs to start. Returns false if the replica must
    /// wait. The node must first apply all assignments that came before the servers' last confirmation, because one of
    /// them may move the replica to another node.</summary>
    /// <param name="spec">The spec of the replica.</param>
    /// <param name="lease">The lease, or null if the replica needs none.</param>
    public bool TryTake(ServiceSpec spec, out ContainerLease? lease)
    {
        lock (_lock)
            lease = spec.IsFenced()
                ? new(StableIdentity.LeaseMs(spec), _admittedMs, StableIdentity.LeaseMs(spec) - StableIdentity.FenceAfterMs(spec))
                : null;
        return lease is null
            || (lease.FromMs > 0 && Pauses.Last is null && nowMs() - lease.FromMs < StableIdentity.FenceAfterMs(spec));
    }

    private void Admit()
    {
        if (_next is not { } next || _applied < next.Received)
            return;
        (_admittedMs, _next) = (next.SentMs, null);
        Pauses.Confirm(_admittedMs);
    }
}
