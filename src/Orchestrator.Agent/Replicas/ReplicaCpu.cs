namespace Orchestrator.Agent.Replicas;

/// <summary>Measures the CPU time that a replica uses while none of its probes runs.</summary>
/// <param name="readNs">Returns the CPU time of the container, which includes the commands of its probes.</param>
internal sealed class ReplicaCpu(Func<long> readNs)
{
    private readonly Lock _lock = new Lock();
    private long _probedNs, _beforeProbesNs;
    private int _probes;

    public long ReadOwnNs()
    {
        lock (_lock)
            return (_probes > 0 ? _beforeProbesNs : readNs()) - _probedNs;
    }

    public void BeginProbe()
    {
        lock (_lock)
            if (_probes++ == 0)
                _beforeProbesNs = readNs();
    }

    public void EndProbe()
    {
        lock (_lock)
            if (--_probes == 0)
                _probedNs += Math.Max(0, readNs() - _beforeProbesNs);
    }
}
