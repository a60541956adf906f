using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Fencing;

/// <summary>Finds services that stop while the only server is away, because no standby can extend their lease then.
/// </summary>
public static class LoneServer
{
    public const string Remedy =
        "add a worker on another machine, run three servers, or raise x-orc-fence-after to 5m";

    // A machine restarts within this time.
    private const long RebootMs = 300_000;

    public static string? ProblemOf(ClusterState state, IEnumerable<ServiceSpec> specs, Node? owner, Node? standby) =>
        owner is not null && standby is not null && !IsOnServer(state, owner) && !CanExtend(state, owner, standby)
            ? Describe(state, specs) : null;

    /// <summary>Returns a warning if a service could get a standby that cannot extend its lease.</summary>
    public static string? Warning(ClusterState state, ServiceSpec service, IReadOnlyList<Node> allowed) =>
        allowed.Count(node => !IsOnServer(state, node) && CanExtend(state, node, node)) < 2
        && Describe(state, [service]) is { } problem ? $"{problem}; {Remedy}" : null;

    /// <summary>Returns a warning if a service with a stable identity may run on a machine that outlives the server.
    /// </summary>
    public static string? WarnOfStable(ClusterState state, ServiceSpec service)
    {
        var afterMs = StableIdentity.FenceAfterMs(service);
        bool IsExposed(Node node) => NodeRules.Asks(service, node, state.Cluster) && !IsOnServer(state, node);
        if (!service.StableIdentity || service.HasStandby() || state.Cluster?.Servers.Count != 1 || afterMs >= RebootMs
            || !state.Nodes.Values.Any(IsExposed))
            return null;
        return $"service {service.Name} stops whenever the only server is away for {Amount.Time(afterMs)}, as in a "
            + "reboot; run three servers, or set `x-orc-fence-after: 5m`, which also delays a replacement";
    }

    public static bool IsOnServer(ClusterState state, Node node) =>
        state.Cluster?.Servers is [var only] && ShareMachine(only, node);

    internal static bool ShareMachine(ServerMember server, Node node) => server.Hostname == node.Hostname
        || (!node.Description.OutboundOnly
            && server.ApiAddress.StartsWith($"{node.Description.Address}:", StringComparison.Ordinal));

    private static bool CanExtend(ClusterState state, Node owner, Node standby) =>
        LeaseExtensions.IsPossible(owner, standby) && !IsOnServer(state, standby);

    private static string? Describe(ClusterState state, IEnumerable<ServiceSpec> specs)
    {
        var afterMs = specs.Select(StableIdentity.FenceAfterMs).DefaultIfEmpty(RebootMs).Min();
        return state.Cluster?.Servers.Count != 1 || afterMs >= RebootMs ? null
            : $"the service stops if the only server is away for {Amount.Time(afterMs)}, because no standby on another "
                + "machine can extend its lease";
    }
}
