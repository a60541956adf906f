namespace Orchestrator.Control.Routes;

/// <summary>
/// Delays the order for a new host until all nodes serve its route. The authority may ask any node for the proof, and
/// a failed order is repeated only after minutes.
/// </summary>
internal sealed class RouteWait(TimeProvider time)
{
    /// <summary>The limit keeps a node that never confirms from blocking all certificates.</summary>
    internal static readonly TimeSpan Longest = TimeSpan.FromMinutes(1);

    private Dictionary<string, (ulong Revision, long Since)> _hosts = [];

    /// <summary>Records the hosts that have routes in a revision, and forgets all others.</summary>
    public void Update(IEnumerable<string> hosts, ulong revision) =>
        _hosts = hosts.ToDictionary(h => h, h => _hosts.GetValueOrDefault(h, (revision, time.GetTimestamp())));

    /// <param name="confirmed">The newest revision whose routes all ready nodes have applied.</param>
    public bool IsOver(string host, ulong confirmed) =>
        _hosts[host].Revision <= confirmed || time.GetElapsedTime(_hosts[host].Since) >= Longest;
}
