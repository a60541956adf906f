using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Tells which service has a route or a port while a removed one hands it over to a new one.</summary>
internal static class HandedEntries
{
    /// <summary>Returns whether a route or a published port leads to the replicas of this service now.</summary>
    public static bool Serves(Service service, string entry) =>
        service.Handover?.Entries.Contains(entry) ?? !service.AwaitedEntries.Contains(entry);

    /// <summary>Returns the removed services whose entries this one will get.</summary>
    public static IEnumerable<Service> FindPredecessors(ClusterState state, Service next) =>
        next.AwaitedEntries.Count == 0 ? [] : state.Services.Values.Where(
            old => old.Stack == next.Stack && old.Handover?.Entries.Intersect(next.AwaitedEntries).Any() == true);
}
