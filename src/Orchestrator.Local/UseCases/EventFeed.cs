namespace Orchestrator.Local.UseCases;

/// <summary>Lets clients listen to events of this machine's containers, volumes and images.</summary>
internal sealed class EventFeed(LocalEvents events)
{
    /// <summary>Starts to listen at once, even if the result is read later.</summary>
    /// <param name="sinceNs">Includes kept events since this time. With 0 there are none.</param>
    /// <param name="filters">See <see cref="EventFilter"/>.</param>
    public FilteredEvents Listen(long sinceNs, IEnumerable<string> filters)
    {
        var filter = new EventFilter(filters);
        return new FilteredEvents(events.Listen(sinceNs), filter);
    }
}
