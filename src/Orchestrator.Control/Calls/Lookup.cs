using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Calls;

/// <summary>
/// Finds objects by the names that users give. Every failure is a refusal that names the accepted values.
/// </summary>
internal static class Lookup
{
    /// <summary>The name of the stack for runs that users start without naming a service of a stack.</summary>
    public const string RunStack = "run";

    /// <summary>
    /// Finds a service by "stack/name", "stack_name", or a name that only one stack has. If <paramref name="stack"/> is
    /// not empty, only this stack is searched.
    /// </summary>
    public static Service Service(ClusterState state, string name, string stack = "")
    {
        var found = state.Services.Values.Where(s => Is(s, name) && (stack.Length == 0 || s.Stack == stack)).ToList();
        // A preview must not break the commands that name a service of its parent.
        if (found.Exists(service => !PreviewNames.IsPreview(service.Stack)))
            found.RemoveAll(service => PreviewNames.IsPreview(service.Stack));
        return found switch
        {
            [var only] => only,
            [] => throw Refusals.NotFound(
                $"there is no service '{name}'; write STACK/SERVICE, or SERVICE alone if only one stack has it; the "
                + $"services are: {Names(state)}"),
            _ => throw Refusals.Precondition(
                $"service '{name}' is in several stacks: use {string.Join(" or ", found.Select(FullName))}"),
        };
    }

    /// <summary>
    /// Finds a service by "stack/name", "stack_name", or a name that only one stack has. Returns null if no service has
    /// this name.
    /// </summary>
    public static Service? TryService(ClusterState state, string name) =>
        state.Services.Values.Any(s => Is(s, name)) ? Service(state, name) : null;

    /// <summary>Returns the replicas of a service, and those of its runs if it is a job.</summary>
    public static IEnumerable<Replica> ReplicasOf(ClusterState state, Service service) =>
        (state.Services.GetValueOrDefault(service.Id)?.Runs ?? []).Append(service.Id).SelectMany(id => state.ReplicasOf(id).All);

    /// <summary>
    /// Finds a replica by its id, or by the beginning of an id that only one replica has. "service.slot" means the
    /// newest replica of that slot, as does the name of its container in Docker Compose. The name of a service or run
    /// works if it has one replica.
    /// </summary>
    public static Replica Replica(ClusterState state, string name)
    {
        if (state.Replicas.TryGetValue(name, out var exact))
            return exact;
        if (name.LastIndexOf('.') is > 0 and var dot && int.TryParse(name.AsSpan(dot + 1), out var slot))
            return state.ReplicasOf(Service(state, name[..dot]).Id).Slot(slot).Newest
                ?? throw Refusals.NotFound($"service '{name[..dot]}' has no replica with the number {slot}");
        // A name such as "db" can also be the beginning of the id of another service's replica.
        if ((OnlyReplicaOf(state, name) ?? FindContainer(state, name)) is { } named)
            return named;
        var found = state.Replicas.Values.Where(r => name.Length > 0 && r.Id.StartsWith(name, StringComparison.Ordinal)).Take(2).ToList();
        return found switch
        {
            [var only] => only,
            [] => throw Refusals.NotFound(
                $"there is no replica '{name}'; write SERVICE.NUMBER, such as web.1, or the first characters of its "
                + $"id; the services are: {Names(state)}"),
            _ => throw Refusals.Precondition($"the ids of several replicas begin with '{name}'; write more characters"),
        };
    }

    /// <summary>
    /// Finds a replica as <see cref="Replica(ClusterState, string)"/> does. It returns the newest replica of a slot,
    /// but the running one if <paramref name="isMeant"/> rejects the newest. For example, the newest replica may have
    /// no log yet during an update.
    /// </summary>
    public static Replica Replica(ClusterState state, string name, Func<Replica, bool> isMeant)
    {
        var newest = Replica(state, name);
        var isById = newest.Service != name && newest.Id.StartsWith(name, StringComparison.Ordinal);
        return isMeant(newest) || isById ? newest
            : state.ReplicasOf(newest.ServiceId).Slot(newest.Slot).All.LastOrDefault(IsRunning) ?? newest;
    }

    /// <summary>Turns the name of a service with several replicas into that of its first running one. Any other name
    /// stays as it is.</summary>
    public static string ChooseSlot(ClusterState state, string name)
    {
        if (state.Replicas.ContainsKey(name) || TryService(state, name) is not { } service
            || state.ReplicasOf(service.Id).Slots.Count < 2)
            return name;
        var best = state.ReplicasOf(service.Id).All
            .OrderByDescending(r => IsRunning(r) && state.Nodes.GetValueOrDefault(r.NodeId).Answers())
            .ThenByDescending(r => r.IsServing() && r.Desired == DesiredState.DesiredRunning).ThenBy(r => r.Slot);
        return best.First().Id;
    }

    public static bool IsRunning(Replica replica) => replica.State() == ReplicaState.Running;

    public static bool HasLog(Replica replica) => replica.IsPlaced() && replica.State() is >= ReplicaState.Starting and not ReplicaState.Rejected;

    /// <summary>Finds the newest replica that Docker Compose would call so, such as "shop-web-1".</summary>
    private static Replica? FindContainer(ClusterState state, string name)
    {
        var named = state.Replicas.Values.Where(replica => ComposeNames.Of(replica) == name).ToList();
        if (named.Count == 0)
            named.AddRange(state.Replicas.Values.Where(replica => ComposeNames.IsAlias(replica, name)
                && !PreviewNames.IsPreview(replica.Stack) && state.Services[replica.ServiceId].Run is null));
        // Runs may have had the same name one after the other.
        var slots = named.DistinctBy(replica => (replica.Stack, replica.Service.Split('@')[0], replica.Slot)).ToList();
        return slots.Count <= 1 ? named.MaxBy(replica => replica.CreatedRevision) : throw Refusals.Precondition(
            $"several replicas have the name '{name}'; write one such as {slots[0].ServiceId}.{slots[0].Slot}");
    }

    private static Replica? OnlyReplicaOf(ClusterState state, string name)
    {
        if (TryService(state, name) is not { } service)
            return null;
        var newest = state.ReplicasOf(service.Id).Slots.Values.Select(s => s.Newest).OfType<Replica>().ToList();
        return newest switch
        {
            [var only] => only,
            [] => throw Refusals.Precondition($"service '{name}' has no replica"),
            _ => throw Refusals.Precondition(
                $"service '{name}' has {newest.Count} replicas; choose one, such as {name}.{newest[0].Slot}"),
        };
    }

    /// <summary>Finds a node by its id or hostname. A machine that has joined anew has two nodes, and its hostname
    /// means the one that is up.</summary>
    public static Node Node(ClusterState state, string name) =>
        state.Nodes.Values.Where(n => n.Hostname == name && n.Status == NodeStatus.NodeReady).ToList() is [var up]
        && !state.Nodes.ContainsKey(name) ? up : NodeToRemove(state, name);

    /// <summary>Finds a node by its id, or by a hostname that no other node has.</summary>
    public static Node NodeToRemove(ClusterState state, string name)
    {
        if (state.Nodes.TryGetValue(name, out var exact))
            return exact;
        var found = state.Nodes.Values.Where(n => n.Hostname == name).ToList();
        return found switch
        {
            [var only] => only,
            [] => throw Refusals.NotFound(
                $"there is no node '{name}'; write the hostname or the id of a node (`orc node ls` lists them)"),
            _ => throw Refusals.Precondition(
                $"several nodes have the hostname '{name}'; write the id of one: "
                + $"{string.Join(" or ", found.Select(n => n.Id))}"),
        };
    }

    public static Secret? ClusterSecret(ClusterState state, string? name) => name is not { Length: > 0 } ? null
        : state.Secrets.Values.FirstOrDefault(s => s is { Newest: true, Kind: SecretKind.Secret } && s.Name == name);

    public static string FullName(Service service) => $"{service.Stack}/{service.Name}";

    private static bool Is(Service service, string name) =>
        service.Id == name || service.Name == name || FullName(service) == name || $"{service.Stack}_{service.Name}" == name;

    private static string Names(ClusterState state) =>
        state.Services.Count == 0 ? "none" : string.Join(", ", state.Services.Values.Take(20).Select(FullName));
}
