using Orchestrator.Model.Findings;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>The difference that a change makes to one stack, whichever operations have caused it.</summary>
/// <param name="State">The state before the change.</param>
/// <param name="Services">The services that are new or edited.</param>
/// <param name="Staying">The specs of all services that the stack has afterwards.</param>
internal sealed record StackChange(
    ClusterState State, string Name, IReadOnlyList<ServiceChange> Services, IReadOnlyList<ServiceSpec> Staying)
{
    /// <summary>The services whose place a new one may take: those that the change removes, and those whose directory
    /// has vanished from the stack's repository.</summary>
    public IReadOnlyList<Service> Leaving { get; init; } = [];

    /// <summary>True if the services return to earlier versions.</summary>
    public bool IsReturn { get; init; }

    /// <summary>The apply, if the change has one for this stack.</summary>
    public PutStack? Put { get; init; }

    public static IEnumerable<StackChange> All(ClusterState before, ClusterState after, Change change)
    {
        var touched = after.Services.Values.Where(service => service.Revision == after.Revision && service.Run is null)
            .ToLookup(service => service.Stack);
        var puts = change.Operations.Select(operation => operation.PutStack).OfType<PutStack>().ToList();
        var isUndo = change.Operations.Any(operation => operation.SteerRollout?.Verb == RolloutVerb.RolloutUndo);
        var removed = touched.SelectMany(services => services)
            .Where(service => service.Removing && !PreviewNames.IsPreview(service.Stack))
            .Select(service => Present(before, service.Id)).OfType<Service>().ToList();
        return from name in touched.Select(services => services.Key).Union(puts.Select(put => put.Spec.Name))
               let put = puts.Find(each => each.Spec.Name == name)
               let edited = touched[name].Where(service => !service.Removing)
                   .Select(service => new ServiceChange(Present(before, service.Id), service.Spec))
               select new StackChange(before, name, [.. edited], [.. ServicesOf(after, name).Select(s => s.Spec)])
               {
                   Leaving = [.. removed.Union(Vanished(before, put))],
                   IsReturn = isUndo || put?.Reverts == true,
                   Put = put,
               };
    }

    public static IEnumerable<Service> ServicesOf(ClusterState state, string stack) =>
        state.Services.Values.Where(service => service.Stack == stack && service is { Removing: false, Run: null });

    public ChangeFinding Create(FindingKind kind, string service, string subject, string problem, string remedy) =>
        new ChangeFinding(kind, subject, problem, remedy) { Stack = Name, Service = service };

    private static Service? Present(ClusterState state, string id) =>
        state.Services.GetValueOrDefault(id) is { Removing: false } service ? service : null;

    private static IEnumerable<Service> Vanished(ClusterState state, PutStack? put)
    {
        if (put?.Origin is not { } origin || state.Stacks.ContainsKey(put.Spec.Name))
            return [];
        var stacks = state.Sources.GetValueOrDefault(origin.Source)?.Stacks ?? [];
        return stacks.Where(stack => stack is { Vanished: true, Owned: true })
            .Where(stack => state.Stacks.GetValueOrDefault(stack.Name) is not { RenamedTo.Length: > 0 })
            .SelectMany(stack => ServicesOf(state, stack.Name));
    }
}
