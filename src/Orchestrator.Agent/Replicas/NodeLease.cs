using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Model.Replicas;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Agent.Replicas;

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
    private long _ledMs = nowMs();
    private long _registeredMs;
    private long _received, _applied;
    private (long SentMs, long Received)? _next;
    private long _admittedMs;
    private readonly Dictionary<string, long> _extendedMs = new Dictionary<string, long>(StringComparer.Ordinal);
    private volatile bool _isClosed;

    /// <summary>Sends the new start of one container's lease to `orc-runtime keeper`.</summary>
    public Action<string, long> RenewOne { private get; init; } = (_, _) => { };

    /// <summary>The time since this node sent the last heartbeat that a server has confirmed.</summary>
    public long UnconfirmedMs
    {
        get
        {
            lock (_lock)
                return nowMs() - _heardMs;
        }
    }

    /// <summary>The time since a leader has last answered. A slow start of the agent does not count after that.
    /// </summary>
    public long UnansweredMs
    {
        get
        {
            lock (_lock)
                return nowMs() - Math.Max(_heardMs, _registeredMs);
        }
    }

    /// <summary>The time for which no leader has been known that could replace a replica.</summary>
    public long UnledMs
    {
        get
        {
            lock (_lock)
                return nowMs() - _ledMs;
        }
    }

    /// <summary>False if the node's orders may be outdated, because no leader has confirmed it lately.</summary>
    public bool IsLed => UnledMs < NodeRestart.DoubtAfterMs;

    /// <summary>
    /// Pauses of this machine. After a pause, replicas that must not run twice do not start until a server has
    /// confirmed the node.
    /// </summary>
    public MachinePauses Pauses { get; } = new(nowMs);

    /// <summary>Notes that a leader has accepted this node. Only a confirmed heartbeat renews the lease.</summary>
    public void NoteRegistration()
    {
        lock (_lock)
            _registeredMs = nowMs();
    }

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
    /// <param name="canCommit">False if that server can change nothing.</param>
    public void Confirm(long sentMs, bool canCommit = true)
    {
        lock (_lock)
        {
            if (sentMs <= _heardMs)
                return;
            (_heardMs, _ledMs) = (sentMs, canCommit ? sentMs : _ledMs);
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

    /// <summary>Notes that the standby of these volumes takes no failover for a whole lease from this time on.
    /// </summary>
    public void Extend(IEnumerable<string> volumes, long fromMs)
    {
        lock (_lock)
            foreach (var volume in volumes)
                _extendedMs[volume] = Math.Max(fromMs, _extendedMs.GetValueOrDefault(volume));
    }

    /// <summary>Renews the lease of a replica as far as the standby of its volumes has extended it.</summary>
    /// <returns>True if that lets the replica run on.</returns>
    public bool TryExtend(Assignment replica)
    {
        long fromMs;
        lock (_lock)
            fromMs = _extendedMs.Count == 0 || !replica.Spec.HasStandby() ? 0
                : replica.Spec.Container.Mounts.Where(StandbySpecs.FollowsStandby)
                    .Min(mount => _extendedMs.GetValueOrDefault(VolumeNames.Of(replica.Stack, mount) ?? ""));
        if (fromMs == 0 || nowMs() - fromMs >= StableIdentity.FenceAfterMs(replica.Spec))
            return false;
        RenewOne(replica.ReplicaId, fromMs);
        return true;
    }

    /// <summary>Returns the start of the lease for the server of a shared volume, or 0 if it must not serve.</summary>
    public long FindStartFor(string volume)
    {
        lock (_lock)
            return Pauses.Last is not null ? 0 : Math.Max(_admittedMs, _extendedMs.GetValueOrDefault(volume));
    }

    /// <summary>Lets no replica with a standby start any more, because the machine shuts down.</summary>
    public void Close() => _isClosed = true;

    /// <summary>Gets the lease that a replica with a stable identity needs to start. Returns false if the replica must
    /// wait. The node must first apply all assignments that came before the servers' last confirmation, because one of
    /// them may move the replica to another node.</summary>
    /// <param name="spec">The spec of the replica.</param>
    /// <param name="lease">The lease, or null if the replica needs none.</param>
    public bool TryTake(ServiceSpec spec, out ContainerLease? lease)
    {
        lease = null;
        if (_isClosed && spec.HasStandby())
            return false;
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
