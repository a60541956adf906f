using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Services;

/// <summary>Keeps a removed service up while the rest of its apply is rolled out. Old replicas of other services may
/// still call it, and a renamed service cannot take its routes and ports before it listens.</summary>
internal static class Handovers
{
    /// <summary>Call this when an apply has changed the services of a stack.</summary>
    public static void Plan(Draft draft, string stack)
    {
        var all = draft.Services.Where(service => service.Stack == stack && service.Run is null).ToList();
        var staying = all.FindAll(service => !service.Removing);
        // No quota counts a removed service, so those of several applies must not add up.
        var leaving = all.FindAll(service => service.Handover is not null);
        if (leaving.Count == 0 && staying.Exists(other => other.SpecRevision == draft.Revision))
            leaving = all.FindAll(service => service.Removing && MayStay(draft, service));
        var starting = staying.FindAll(service => service.AwaitedEntries.Count > 0
            || (service is { History.Count: 0, Stopped: false } && service.IsUnderWay()));
        foreach (var old in leaving)
        {
            var entries = starting.SelectMany(next => FindCommon(old.Spec, next.Spec));
            var revision = old.Handover?.Revision ?? draft.Revision;
            draft.Put(new Service(old) { Handover = new Handover { Revision = revision, Entries = { entries } } });
        }
        foreach (var next in starting)
            Await(draft, next, [.. leaving.SelectMany(old => FindCommon(old.Spec, next.Spec))]);
    }

    public static void End(Draft draft, Service old)
    {
        draft.Put(new Service(old) { Handover = null });
        foreach (var next in draft.Services.Where(s => s.Stack == old.Stack && s.AwaitedEntries.Count > 0).ToList())
            Await(draft, next, [.. next.AwaitedEntries.Except(old.Handover.Entries)]);
    }

    // A service that may not run twice must not run beside its renamed self either.
    private static bool MayStay(Draft draft, Service service) =>
        draft.Before.Services.GetValueOrDefault(service.Id) is { Removing: false, Stopped: false }
        && service.Spec is { Update.Order: RolloutOrder.StartFirst, Job: null, NetworkMode: "" }
        && !service.Spec.WritesData() && !service.Spec.Ports.Any(port => port.Mode == PortMode.Host)
        && draft.ReplicasOf(service.Id).All
            .Any(replica => replica.IsServing() && InnerPorts.MayBeCalled(replica, service.Spec));

    // An entry that the apply has changed in any other way, as by a password, must not go on as it was.
    private static IEnumerable<string> FindCommon(ServiceSpec old, ServiceSpec next) =>
    [
        .. from route in old.Http
           where next.Http.Any(other => new HttpRoute(other) { Port = route.Port }.Equals(route))
           select EntryPorts.NameOf(route),
        .. from port in old.Ports
           where next.Ports.Any(other => new PortSpec(other) { Target = port.Target }.Equals(port))
           select EntryPorts.NameOf(port),
    ];

    private static void Await(Draft draft, Service service, List<string> entries)
    {
        if (service.AwaitedEntries.SequenceEqual(entries))
            return;
        var next = service.Clone();
        next.AwaitedEntries.Clear();
        next.AwaitedEntries.Add(entries);
        draft.Put(next);
    }
}
