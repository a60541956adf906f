using Orchestrator.Control.Calls;

namespace Orchestrator.Control.Volumes;

/// <summary>The services that wait for a new snapshot of their volumes. Their standbys copy without the usual pause. A
/// request ends unless it is repeated. The class is thread-safe.</summary>
internal sealed class SnapshotRequests(LeaderClock clock)
{
    private const long LifeMs = 10_000;

    private readonly Lock _lock = new Lock();
    private readonly Dictionary<string, long> _requests = [];

    public IReadOnlyList<string> ServiceIds
    {
        get
        {
            lock (_lock)
            {
                foreach (var (id, _) in _requests.Where(request => IsOver(request.Value)).ToList())
                    _requests.Remove(id);
                return [.. _requests.Keys];
            }
        }
    }

    public void Ask(string serviceId)
    {
        lock (_lock)
            _requests[serviceId] = clock.ClusterMs;
    }

    private bool IsOver(long lastMs) => clock.ClusterMs - lastMs > LifeMs;
}
