using Orchestrator.Model;

namespace Orchestrator.Http.Proxy;

/// <summary>The services with <c>x-orc-sleep</c> to which the routes of this node lead.</summary>
/// <param name="routes">Returns the present routes.</param>
/// <param name="placesMax">The number of requests that may wait for all services together. Without this limit, they
/// could take all connections from the other routes.</param>
/// <param name="want">Gets the id of a service when a request begins to wait for it.</param>
internal sealed class Sleepers(Func<RouteTable<HttpBackend>> routes, int placesMax, Action<string> want)
{
    private volatile Dictionary<string, Sleeper> _byId = [];
    private int _places;

    public RouteTable<HttpBackend> Routes => routes();

    /// <summary>Prepares a table of routes before it is used.</summary>
    /// <returns>The services whose requests must hear of the new table, as soon as it is in use.</returns>
    public IReadOnlyList<Sleeper> Attach(IEnumerable<ServiceEndpoint> endpoints, RouteTable<HttpBackend> table)
    {
        var (before, now) = (_byId, new Dictionary<string, Sleeper>(StringComparer.Ordinal));
        foreach (var endpoint in endpoints.Where(e => e.Sleep is not null))
            (now[endpoint.ServiceId] = before.GetValueOrDefault(endpoint.ServiceId) ?? new Sleeper(this, endpoint))
                .Follow(endpoint);
        foreach (var destination in now.Count == 0 ? [] : table.Destinations)
        {
            destination.Sleeper = now.GetValueOrDefault(destination.ServiceId);
            if (destination.Auth is { } auth)
                auth.Sleeper = now.GetValueOrDefault(auth.ServiceId);
        }
        _byId = now;
        return [.. before.Values];
    }

    public IngressUse Look()
    {
        var use = new IngressUse();
        foreach (var sleeper in _byId.Values)
            sleeper.AddTo(use);
        return use;
    }

    // The caller may run on the thread of the event loop, which must not wait for the agent.
    public void Want(string serviceId) => ThreadPool.QueueUserWorkItem(want, serviceId, preferLocal: false);

    public bool TryTakePlace()
    {
        if (Interlocked.Increment(ref _places) <= placesMax)
            return true;
        FreePlace();
        return false;
    }

    public void FreePlace() => Interlocked.Decrement(ref _places);
}
