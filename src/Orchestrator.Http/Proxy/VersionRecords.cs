using Orchestrator.Model;
using Key = (string Service, ulong SpecRevision);

namespace Orchestrator.Http.Proxy;

/// <summary>Counts requests by the version of the replica that has got them, so that users can judge a canary.
/// </summary>
internal sealed class VersionRecords
{
    // A canary that crashes has no ready replica for a while, and its last errors must still reach the leader.
    private const int IdleMost = 2;

    private volatile Dictionary<Key, RouteRecords> _records = [];

    public IEnumerable<RouteCounters> Counters => _records.Select(one =>
        new RouteCounters(one.Value.ToMessage(one.Key.Service, "")) { SpecRevision = one.Key.SpecRevision });

    /// <summary>Gives each replica the counters of its version, and drops those that are no longer needed.</summary>
    public void Attach(IReadOnlyCollection<ServiceEndpoint> endpoints, RouteTable<HttpBackend> table)
    {
        var routed = endpoints.Where(endpoint => endpoint.Http.Count > 0).ToList();
        var versions = (
            from endpoint in routed
            from backend in endpoint.Networks.SelectMany(network => network.Backends)
            where backend.SpecRevision > 0
            select (endpoint.ServiceId, backend.Address, backend.SpecRevision))
            .ToLookup(one => (one.ServiceId, one.Address), one => (one.ServiceId, one.SpecRevision));
        var records = Keep([.. versions.SelectMany(all => all)], [.. routed.Select(endpoint => endpoint.ServiceId)]);
        foreach (var destination in table.Destinations)
            foreach (var backend in destination.Backends)
                backend.Records = records.GetValueOrDefault(
                    versions[(destination.ServiceId, backend.Address.Address.ToString())].FirstOrDefault());
        _records = records;
    }

    private Dictionary<Key, RouteRecords> Keep(HashSet<Key> used, HashSet<string> services)
    {
        var idle = _records.Keys.Where(version => services.Contains(version.Service) && !used.Contains(version))
            .GroupBy(version => version.Service)
            .SelectMany(all => all.OrderByDescending(version => version.SpecRevision).Take(IdleMost));
        return used.Concat(idle).ToDictionary(one => one, one => _records.GetValueOrDefault(one) ?? new RouteRecords());
    }
}
