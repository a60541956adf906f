namespace Orchestrator.Model.Specs;

/// <summary>
/// Finds the services that a service joins, which are its owners. Such a sidecar uses their network, processes, shared
/// memory or volumes, so it runs beside a replica of each, and ends with it.
/// </summary>
public static class SidecarLinks
{
    public const string Prefix = "service:", Shareable = "shareable";

    /// <summary>Returns the service in a mode such as "service:vpn", or null for other modes.</summary>
    public static string? OwnerIn(string mode) =>
        mode.StartsWith(Prefix, StringComparison.Ordinal) ? mode[Prefix.Length..] : null;

    public static IEnumerable<string> OwnersOf(ServiceSpec spec) => spec.Container is not { } container ? []
        : new[] { spec.NetworkMode, container.PidMode, container.IpcMode }.Select(OwnerIn).OfType<string>()
            .Concat(container.VolumesFrom.Select(from => from.Split(':')[0])).Distinct(StringComparer.Ordinal);

    /// <summary>True if each start waits for a healthy owner, which may first have to build a tunnel.</summary>
    internal static bool AwaitsHealthyOwner(ServiceSpec spec) => spec.Affinity.Count > 0 && spec.DependsOn.Any(
        need => need.Condition == DependencyCondition.ServiceHealthy && OwnersOf(spec).Contains(need.Service));

    /// <summary>Returns a name for each link of the service, as a sidecar or as an owner. The scheduler treats them
    /// like common volumes that never exist, so that the data and the needs of a whole group decide its node.</summary>
    internal static IEnumerable<string> Ties(StackSpec? stack, ServiceSpec spec)
    {
        // The affinity is checked first, because this runs for each replica that is placed.
        var isOwner = stack?.Services.Any(s => s.Affinity.Contains(spec.Name) && OwnersOf(s).Contains(spec.Name));
        var owners = spec.Affinity.Count == 0 ? [] : OwnersOf(spec);
        return (isOwner == true ? owners.Append(spec.Name) : owners).Select(name => Prefix + name);
    }

    /// <summary>Returns replicas of one node together with their direct and indirect owners.</summary>
    internal static List<Replica> WithOwners(IEnumerable<Replica> replicas, IEnumerable<Replica> onNode)
    {
        var all = replicas.ToList();
        for (var i = 0; i < all.Count; i++)
            foreach (var name in OwnersOf(all[i].Spec))
                all.AddRange([.. onNode.Where(r => IsRunning(r, all[i].Stack, name)).Except(all)]);
        return all;
    }

    internal static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service) =>
        from name in OwnersOf(service)
        let owner = stack.Services.FirstOrDefault(s => s.Name == name && s != service)
        let error = owner is null ? "is no other service of the stack"
            : !service.Affinity.Contains(name) ? "is missing in its affinity"
            : OwnerIn(service.Container.IpcMode) == name && owner.Container?.IpcMode != Shareable
                ? "has no shareable ipc"
            : null
        where error is not null
        select $"it joins '{name}', which {error}";

    private static bool IsRunning(Replica replica, string stack, string service) =>
        replica.Stack == stack && replica.Service == service && replica.IsLive()
        && replica.Desired == DesiredState.DesiredRunning;
}
