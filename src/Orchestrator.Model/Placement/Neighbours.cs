using System.Globalization;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>The rules about other replicas on the same node: how many replicas of the service itself may run there, and
/// which other services must or must not run there.</summary>
internal static class Neighbours
{
    public static IEnumerable<Filter> FiltersOf(string serviceId, ServiceSpec spec, Scheduler scheduler)
    {
        if (spec.MaxReplicasPerNode > 0)
            yield return AtMost(serviceId, spec, scheduler);
        foreach (var other in spec.AntiAffinity)
        {
            var counts = scheduler.CountsOf(Id(scheduler.State, serviceId, other));
            yield return new(other == spec.Name ? $"already run {other} (x-orc-anti-affinity)" : $"run {other} (x-orc-anti-affinity)", c => counts.Live(c.Node.Id) == 0);
        }
        foreach (var other in KeepingAway(scheduler, serviceId, spec))
        {
            var counts = scheduler.CountsOf(other.Id);
            yield return new(
                $"runs {other.Name}, which keeps away from {spec.Name} (x-orc-anti-affinity)",
                c => counts.Live(c.Node.Id) == 0);
        }
        foreach (var other in spec.Affinity)
            yield return Beside(serviceId, spec, other, scheduler);
    }

    /// <summary>Sorts services into the order in which they are placed. The highest priority comes first. A service
    /// that must run beside others comes after them.</summary>
    public static IEnumerable<T> InOrder<T>(IEnumerable<T> wanted, Func<T, Service> service, ClusterState state)
    {
        var all = wanted.ToList();
        if (!all.Exists(w => service(w).Spec is { Priority: not 0 } or { Affinity.Count: > 0 }))
            return all;
        var priorities = new Dictionary<string, (int Depth, int Priority)>(StringComparer.Ordinal);
        foreach (var one in all.Select(service))
            Raise(priorities, state, one, one.Spec.Priority);
        return all.OrderByDescending(w => priorities[service(w).Id].Priority).ThenBy(w => priorities[service(w).Id].Depth);
    }

    // Raises the priority of a service to that of the services that must run beside it, because it must be placed
    // before them. After a rollback, services may need each other in a cycle. The recursion ends there, because no
    // priority rises any more.
    private static int Raise(Dictionary<string, (int Depth, int Priority)> known, ClusterState state, Service service, int priority)
    {
        priority = Math.Max(priority, service.Spec.Priority);
        if (known.TryGetValue(service.Id, out var before) && before.Priority >= priority)
            return before.Depth;
        known[service.Id] = (0, priority);
        var depth = 0;
        foreach (var other in service.Spec.Affinity.Where(a => a != service.Name))
            if (state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, other)) is { } needed)
                depth = Math.Max(depth, Raise(known, state, needed, priority) + 1);
        known[service.Id] = (depth, priority);
        return depth;
    }

    private static Filter AtMost(string serviceId, ServiceSpec spec, Scheduler scheduler)
    {
        var (counts, most) = (scheduler.CountsOf(serviceId), spec.MaxReplicasPerNode);
        return new(
            string.Create(CultureInfo.InvariantCulture, $"runs {spec.Name} already (max_replicas_per_node {most})"),
            c => counts.Live(c.Node.Id) < most)
        {
            LacksRoom = true,
        };
    }

    // A service may have an affinity for itself, so that all its replicas run on one node. Then its first replica may
    // go to any node.
    private static Filter Beside(string serviceId, ServiceSpec spec, string other, Scheduler scheduler)
    {
        var counts = scheduler.CountsOf(Id(scheduler.State, serviceId, other));
        return new(
            $"does not run {other} (x-orc-affinity)",
            c => counts.Staying(c.Node.Id) > 0 || (other == spec.Name && counts.IsEmpty));
    }

    private static IEnumerable<Service> KeepingAway(Scheduler scheduler, string serviceId, ServiceSpec spec)
    {
        if (scheduler.State.Services.GetValueOrDefault(serviceId) is not { } own || scheduler.WithAntiAffinityIn(own.Stack) is not { Count: > 0 } others)
            return [];
        // An anti-affinity that names a job also applies to the runs of the job, such as "backup@17".
        var name = spec.Name.Split('@')[0];
        return others.Where(s => s.Name != name && !spec.AntiAffinity.Contains(s.Name) && s.Spec.AntiAffinity.Contains(name));
    }

    private static string Id(ClusterState state, string serviceId, string other) =>
        state.Services.GetValueOrDefault(serviceId) is { } service ? ServiceIds.Of(service.Stack, other) : serviceId;
}
