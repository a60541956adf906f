using Orchestrator.Model.Autoscaling;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Stacks;

/// <summary>Lists the changes that a new spec would make: services, then networks, volumes, configs and secrets, each
/// sorted by name.</summary>
public static class StackPlan
{
    /// <param name="starts">False if stopped services stay stopped.</param>
    /// <param name="unstarted">The services that stay stopped in any case.</param>
    public static IReadOnlyList<PlannedAction> Compute(
        ClusterState state, StackSpec spec, bool starts = true, IReadOnlyCollection<string>? unstarted = null) =>
    [
        .. Services(state, StackDemands.Raise(state, spec), name => starts && unstarted?.Contains(name) != true),
        .. Networks(state, spec), .. Volumes(state, spec),
        .. SecretFields.Actions(state.Stacks.GetValueOrDefault(spec.Name)?.Spec, spec),
        .. Settings(state.Stacks.GetValueOrDefault(spec.Name)?.Spec, spec),
    ];

    // The texts are compared, because messages are equal if one has `outside: false` and the other lacks the key.
    private static IEnumerable<PlannedAction> Settings(StackSpec? before, StackSpec after) =>
        before is null || $"{before.Preview ?? new PreviewSettings()}" == $"{after.Preview ?? new PreviewSettings()}"
            ? [] : [Action(PlannedVerb.Update, "settings", "x-orc-preview", [])];

    private static IEnumerable<PlannedAction> Services(ClusterState state, StackSpec spec, Func<string, bool> starts)
    {
        var known = state.Services.Values.Where(s => s.Stack == spec.Name && s is { Removing: false, Run: null }).ToDictionary(s => s.Name, StringComparer.Ordinal);
        var planned = spec.Services.Select(s =>
            WithStart(
                ServiceAction(state, known.GetValueOrDefault(s.Name), s),
                starts(s.Name) ? known.GetValueOrDefault(s.Name) : null));
        var followers = FindFollowers(state, spec, known);
        planned = planned.Select(action => followers.TryGetValue(action.Name, out var reason)
            && action.Verb is PlannedVerb.Unchanged or PlannedVerb.Update
                ? new PlannedAction(action) { Verb = PlannedVerb.Replace, Fields = { reason } } : action);
        var former = state.Stacks.ContainsKey(spec.Name) ? null
            : StackRenames.FindFormer(state.Stacks.Values, spec.Name);
        var present = known.Keys.Concat(former?.Spec.Services.Select(service => service.Name) ?? []);
        return InOrder(planned.Concat(Removed("service", present, spec.Services.Select(s => s.Name))));
    }

    /// <summary>Returns the services whose replicas are replaced because those of another one are, with the reason.
    /// </summary>
    private static Dictionary<string, string> FindFollowers(
        ClusterState state, StackSpec spec, Dictionary<string, Service> known)
    {
        var followers = new Dictionary<string, string>();
        var replaced = new Queue<string>(spec.Services.Where(each => known.TryGetValue(each.Name, out var service)
            && SpecDifference.ReplacesReplicas(service.Spec, each, state.FormatLevel)).Select(each => each.Name));
        while (replaced.TryDequeue(out var name))
            foreach (var other in spec.Services.Where(each => known.ContainsKey(each.Name)))
                if (FindTie(other, name) is { } reason && followers.TryAdd(other.Name, reason))
                    replaced.Enqueue(other.Name);
        return followers;
    }

    private static string? FindTie(ServiceSpec spec, string other) =>
        SidecarLinks.OwnersOf(spec).Contains(other) ? $"it is a sidecar of {other}"
        : spec.DependsOn.Any(dependency => dependency.Restart && dependency.Service == other)
            ? $"it restarts after the update of {other}" : null;

    private static PlannedAction WithStart(PlannedAction action, Service? known) => known?.Stopped != true ? action
        : new PlannedAction(action)
        {
            Verb = action.Verb == PlannedVerb.Unchanged ? PlannedVerb.Update : action.Verb,
            Fields = { "stopped: true -> false" },
        };

    private static PlannedAction ServiceAction(ClusterState state, Service? known, ServiceSpec spec)
    {
        if (known is null)
            return Action(
                PlannedVerb.Create, "service", spec.Name,
                [.. RecommendedDefaults.Describe(spec).Select(line => ComposeValues.Marked(line, isDefault: true))]);
        spec = Autoscaler.Keep(known.Spec, spec);
        if (VisiblePartOf(known.Spec).Equals(VisiblePartOf(spec)))
            return Action(PlannedVerb.Unchanged, "service", spec.Name, []);
        var replaces = SpecDifference.ReplacesReplicas(known.Spec, spec, state.FormatLevel)
            || MovesReplicas(state, known, spec) || RestartsForLists(state, known, spec);
        return Action(replaces ? PlannedVerb.Replace : PlannedVerb.Update, "service", spec.Name, ServiceFields.Differences(known.Spec, spec));
    }

    // The first apply from a file records the platforms and the missing restart policy, which the user has not changed.
    private static ServiceSpec VisiblePartOf(ServiceSpec spec)
    {
        var part = SpecPlatforms.Without(spec).Clone();
        part.Restart?.IsUnwritten = false;
        part.DefaultKeys.Remove(DefaultKeys.RestartKey);
        return part;
    }

    // A running replica can change its list, but it cannot get its first one or lose its last one.
    private static bool RestartsForLists(ClusterState state, Service known, ServiceSpec spec) =>
        !spec.HasLimitsOf(known.Spec) && !ReplicaLimits.RunsToItsEnd(state, known)
        && state.ReplicasOf(known.Id).All.Any(replica => replica.IsLive() && replica.IsPlaced()
            && !ReplicaLimits.TakesLists(replica, spec, state.Nodes.GetValueOrDefault(replica.NodeId)));

    private static bool MovesReplicas(ClusterState state, Service known, ServiceSpec spec)
    {
        var constraints = spec.Constraints.Select(Constraint.Parse).ToList();
        return state.ReplicasOf(known.Id).All.Where(r => r.IsLive())
            .Select(r => state.Nodes.GetValueOrDefault(r.NodeId)).OfType<Node>()
            .Any(node => constraints.Exists(c => c?.Allows(node, state.Cluster) == false));
    }

    private static IEnumerable<PlannedAction> Networks(ClusterState state, StackSpec spec)
    {
        var known = state.Networks.Values.Where(n => n.Stack == spec.Name).ToDictionary(n => n.Id, StringComparer.Ordinal);
        var own = spec.Networks.Where(n => !n.External).ToList();
        var planned = own.Select(n => NetworkAction(known.GetValueOrDefault(NetworkNames.IdOf(spec.Name, n)), n));
        var removed = known.Where(k => own.All(n => NetworkNames.IdOf(spec.Name, n) != k.Key)).Select(k => Action(PlannedVerb.Remove, "network", k.Value.Name, []));
        return InOrder(planned.Concat(removed));
    }

    private static PlannedAction NetworkAction(Network? known, NetworkSpec spec)
    {
        if (known is null)
            return Action(PlannedVerb.Create, "network", spec.Name, []);
        var fields = new List<string>();
        if (spec.Subnet.Length > 0 && spec.Subnet != known.Subnet)
            fields.Add($"subnet: {known.Subnet} -> {spec.Subnet}");
        if (spec.Ipv6 != known.Ipv6Subnet.Length > 0)
            fields.Add($"enable_ipv6: {(spec.Ipv6 ? "false -> true" : "true -> false")}");
        if (spec.Internal != known.Internal)
            fields.Add($"internal: {(known.Internal ? "true" : "false")} -> {(spec.Internal ? "true" : "false")}");
        if (spec.Encrypted != known.Encrypted)
            fields.Add($"encrypted: {(known.Encrypted ? "true" : "false")} -> {(spec.Encrypted ? "true" : "false")}");
        if (spec.Attachable != known.Attachable)
            fields.Add(
                $"attachable: {(known.Attachable ? "true" : "false")} -> {(spec.Attachable ? "true" : "false")}");
        return Action(fields.Count > 0 ? PlannedVerb.Update : PlannedVerb.Unchanged, "network", spec.Name, fields);
    }

    // A volume that the spec no longer lists is not removed, because a missing line must never delete data.
    private static IEnumerable<PlannedAction> Volumes(ClusterState state, StackSpec spec)
    {
        var known = state.Stacks.GetValueOrDefault(spec.Name)?.Spec.Volumes.ToDictionary(v => v.Name, StringComparer.Ordinal) ?? [];
        return InOrder(spec.Volumes.Select(v => known.GetValueOrDefault(v.Name) is { } old ? VolumeAction(old, v)
            : Action(PlannedVerb.Create, "volume", v.Name, [.. DescribeKeptData(state, spec, v)])));
    }

    private static IEnumerable<string> DescribeKeptData(ClusterState state, StackSpec stack, VolumeSpec volume) =>
        (from service in stack.Services
         from mount in service.Container.Mounts
         where mount.Type == MountType.Volume && mount.Source == volume.Name
         let name = VolumeNames.OfSlot(stack.Name, service, mount, 1)
         from copy in state.Volumes.GetValueOrDefault(name ?? "")?.Copies ?? []
         where copy is { Filled: true, LeftBehind: false }
         select $"{name} is on {state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.RemovedNode}").Distinct();

    private static PlannedAction VolumeAction(VolumeSpec known, VolumeSpec spec)
    {
        var fields = HiddenFields.Differences("driver_opts", known.DriverOptions, spec.DriverOptions).ToList();
        if (!Equals(known.Standby, spec.Standby))
            fields.Add(
                $"x-orc-standby: {StandbySpecs.Describe(known.Standby)} -> {StandbySpecs.Describe(spec.Standby)}");
        if (known.NoBackup != spec.NoBackup)
            fields.Add($"x-orc-backup: {(spec.NoBackup ? "true -> false" : "false -> true")}");
        if (known.Shared != spec.Shared)
            fields.Add($"x-orc-shared: {(spec.Shared ? "false -> true" : "true -> false")}");
        if (known.Ephemeral != spec.Ephemeral)
            fields.Add(
                $"x-orc-ephemeral: {(known.Ephemeral ? "true" : "false")} -> {(spec.Ephemeral ? "true" : "false")}");
        return Action(fields.Count > 0 ? PlannedVerb.Update : PlannedVerb.Unchanged, "volume", spec.Name, fields);
    }

    private static IEnumerable<PlannedAction> Removed(string kind, IEnumerable<string> known, IEnumerable<string> listed) =>
        known.Except(listed, StringComparer.Ordinal).Select(name => Action(PlannedVerb.Remove, kind, name, []));

    private static IEnumerable<PlannedAction> InOrder(IEnumerable<PlannedAction> actions) => actions.OrderBy(a => a.Name, StringComparer.Ordinal);

    private static PlannedAction Action(PlannedVerb verb, string kind, string name, IReadOnlyList<string> fields) =>
        new() { Verb = verb, Kind = kind, Name = name, Fields = { fields } };
}
