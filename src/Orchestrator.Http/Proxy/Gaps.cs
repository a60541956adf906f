using Orchestrator.Model;

namespace Orchestrator.Http.Proxy;

/// <summary>Keeps the <see cref="Gap"/> of each service through all changes of routes.</summary>
internal sealed class Gaps(Sleepers places)
{
    private volatile Dictionary<string, Gap> _byId = [];

    public int Waiting => _byId.Values.Sum(gap => gap.Waiting);

    /// <summary>Prepares a table of routes before it is used.</summary>
    /// <returns>The gaps that must end as soon as the table is in use.</returns>
    public IReadOnlyList<Gap> Attach(IEnumerable<ServiceEndpoint> endpoints, RouteTable<HttpBackend> table)
    {
        var before = _byId;
        _byId = endpoints.Where(endpoint => endpoint.ReplacementMs > 0).ToDictionary(
            endpoint => endpoint.ServiceId,
            endpoint => before.GetValueOrDefault(endpoint.ServiceId) ?? new Gap(places, endpoint.ReplacementMs));
        foreach (var destination in _byId.Count == 0 ? [] : table.Destinations)
            destination.Gap = _byId.GetValueOrDefault(destination.ServiceId);
        return [.. before.Values.Except(_byId.Values)];
    }
}
