using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Keeps the members of a replicated system from failing together.</summary>
internal static class MemberChecks
{
    private const string OneAtATime = "chain them by `depends_on` with `restart: true`, or make them the replicas "
        + "of one service with `x-orc-identity: stable`";

    public static IEnumerable<ChangeFinding> Of(ClusterState before, ClusterState after) =>
        MemberGroup.In(before).Select(system => OfReplacement(system, after) ?? OfDeparture(system, after))
            .OfType<ChangeFinding>();

    /// <summary>Returns null if the question is of another kind, or if enough members serve again.</summary>
    public static Finding? FindOpen(ClusterState state, string stack, OpenQuestion question)
    {
        if (question.Kind != FindingKind.MembersTogether.Name && question.Kind != FindingKind.LostMajority.Name)
            return null;
        var system = MemberGroup.In(state)
            .FirstOrDefault(each => (each.Stack, each.First) == (stack, question.Service));
        return system is null || system.Serving.Count >= system.Needed ? null : new Finding
        {
            Problem = $"only {system.Serving.Count} of {system.Members.Count} members serve in {stack}/{system.First}",
            Remedy = $"`orc ps {stack}` says what the others wait for",
        };
    }

    /// <summary>No change is needed for members to meet on a node, so these questions need no record.</summary>
    public static IEnumerable<Finding> FindSharedNodes(ClusterState state) =>
        from system in state.Nodes.Count > 1 ? MemberGroup.In(state) : []
        from slot in system.Slots
        from nodeId in system.FindHomes(slot.Spec, slot.Slot).Distinct()
        group system.NameOf(slot.Spec.Name, slot.Slot) by (system.Stack, system.First, nodeId) into together
        where together.Count() > 1 && state.Nodes.ContainsKey(together.Key.nodeId)
        select new Finding
        {
            Subject = "members-on-one-node", Stack = together.Key.Stack,
            About = ServiceIds.Of(together.Key.Stack, together.Key.First),
            Problem = $"{Join(together)} of stack {together.Key.Stack} seem to keep copies of the same data, but have "
                + $"their files on one node, {state.Nodes[together.Key.nodeId].Hostname}",
            Remedy = "give each its own node with `orc volume move VOLUME NODE --stop`",
        };

    // The replicas of a stable service are replaced one at a time in any case.
    private static ChangeFinding? OfReplacement(MemberGroup system, ClusterState after)
    {
        var replaced = (
            from replica in system.Members.Services.Count > 1 ? system.Serving : []
            let next = after.Services.GetValueOrDefault(replica.ServiceId)
            where next is { Removing: false, Stopped: false }
                && SpecDifference.ReplacesReplicas(system.State.Services[replica.ServiceId].Spec, next.Spec)
            select next.Spec).ToList();
        if (AreChained(replaced))
            return null;
        var names = Join(replaced.Select(spec => spec.Name));
        return Create(
            FindingKind.MembersTogether, system, names,
            $"services {names} seem to keep copies of the same data, and would all stop at once", OneAtATime);
    }

    // In a chain, each service waits for another number of the others.
    private static bool AreChained(List<ServiceSpec> services)
    {
        int CountAwaited(ServiceSpec service)
        {
            List<ServiceSpec> awaited = [service];
            for (var i = 0; i < awaited.Count; i++)
                awaited.AddRange([.. services.Except(awaited).Where(other =>
                    awaited[i].DependsOn.Any(need => need.Restart && need.Service == other.Name))]);
            return awaited.Count;
        }
        return services.Select(CountAwaited).Distinct().Count() == services.Count;
    }

    private static ChangeFinding? OfDeparture(MemberGroup system, ClusterState after)
    {
        var leaving = system.Serving.FindAll(replica => MustLeave(system, after, replica));
        // Members whose data follows them stop one after the other.
        var followed = leaving.FindAll(replica => after.Nodes.GetValueOrDefault(replica.NodeId)?.MovesVolumes == true);
        leaving.RemoveAll(followed.Skip(1).Contains);
        var remaining = system.Serving.Count - leaving.Count;
        if (leaving.Count == 0 || remaining >= system.Needed)
            return null;
        var down = system.Slots.Select(each => system.NameOf(each.Spec.Name, each.Slot))
            .Except(system.Serving.Select(replica => system.NameOf(replica.Service, replica.Slot))).ToList();
        var names = Join(leaving.Select(replica => system.NameOf(replica.Service, replica.Slot)));
        return Create(
            FindingKind.LostMajority, system, names,
            $"without {names}, only {remaining} of {system.Members.Count} members in stack {system.Stack} would serve, "
            + "which is no majority",
            down.Count > 0 ? $"first bring back {Join(down)}" : "first give each member its own node");
    }

    // A drain stops a member, and so does the move of its volume. A budget makes the drain wait instead.
    private static bool MustLeave(MemberGroup system, ClusterState after, Replica replica)
    {
        static bool IsDrained(ClusterState state, string id) =>
            state.Nodes.GetValueOrDefault(id)?.Availability == Availability.Drain;
        var (spec, nodeId) = (system.State.Services[replica.ServiceId].Spec, replica.NodeId);
        if (IsDrained(after, nodeId) && !IsDrained(system.State, nodeId))
            return spec.MinAvailable == 0;
        return system.FindHomes(spec, replica.Slot).Count(home => home == nodeId)
            > (system with { State = after }).FindHomes(spec, replica.Slot).Count(home => home == nodeId)
            && after.Services.GetValueOrDefault(replica.ServiceId) is { Removing: false } next
            && next.Spec.Equals(spec);
    }

    private static ChangeFinding Create(
        FindingKind kind, MemberGroup system, string names, string problem, string remedy) =>
        new ChangeFinding(kind, system.First, problem, remedy) { Stack = system.Stack, Service = system.First }
            .Identify($"{kind.Name} {names}");

    private static string Join(IEnumerable<string> names) => string.Join(", ", names);
}
