using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Isolating;

/// <summary>Tells users where isolation is not yet in force, or will not work as they expect.</summary>
public static class IsolationFindings
{
    private const long RolloutMs = 60_000;

    /// <summary>Finds the replicas from before a demand, unless the cluster has just replaced one.</summary>
    public static IEnumerable<Finding> Of(ClusterState state, long nowMs) =>
        from service in state.Services.Values
        where HasWeakerReplica(state, service) && nowMs - ProgressMs(state, service) >= RolloutMs
        select new Finding
        {
            Subject = "isolation", Stack = service.Stack, About = service.Id, RemedyKind = RemedyKind.CheckService,
            Problem = $"{service.Id} has replicas with less isolation than the cluster's owner demands",
            Remedy = RemedyFor(service),
        };

    /// <summary>Returns the warnings for a stack that is applied.</summary>
    public static IEnumerable<string> Warnings(ClusterState state, StackSpec stack) =>
        from spec in StackDemands.Raise(state, stack).Services
        from warning in FindRisks(state, stack, spec).Prepend(FindNoNode(state, stack.Name, spec)).OfType<string>()
        select $"service {spec.Name}: {warning}";

    /// <summary>Returns the warnings for a service or a run that has just got its spec.</summary>
    public static IEnumerable<string> Warnings(ClusterState state, Service service) =>
        from warning in FindRisks(
            state, state.Stacks.GetValueOrDefault(service.Stack)?.Spec ?? new StackSpec(),
            new ServiceSpec(service.Spec) { Name = service.Name }).OfType<string>()
        select $"service {service.Id}: {warning}";

    /// <summary>A sidecar can join only an owner with its own isolation. So it would leave the old version of the
    /// owner, which keeps the traffic until a promotion.</summary>
    public static string? FindStrandedOwner(ClusterState state, Service sidecar) => (
        from name in SidecarLinks.OwnersOf(sidecar.Spec)
        where state.Services.GetValueOrDefault(ServiceIds.Of(sidecar.Stack, name))?.Spec.Update
            is { BlueGreen: true } or { Canary: > 0 }
        select $"it would leave the replicas of {name} that have the traffic").FirstOrDefault();

    /// <summary>Returns the reason if replicas would find no node that offers their isolation.</summary>
    public static string? FindNoNode(ClusterState state, string stack, ServiceSpec spec)
    {
        if (!IsolationLevels.KeysOf(spec).Any())
            return null;
        var nodes = state.Nodes.Values.Where(node => NodeRules.Suits(spec, node, state.Cluster)).ToList();
        var live = state.ReplicasOf(ServiceIds.Of(stack, spec.Name)).All.Where(replica => replica.IsLive());
        if (nodes.Find(node => !NodeOffers.Offers(node, spec) && live.Any(r => IsTied(state, r, node))) is { } needed)
            return $"it needs node {needed.Hostname}, which {NodeOffers.FindLack(needed, spec)}";
        return nodes.Count == 0 || nodes.Exists(node => NodeOffers.Offers(node, spec)) ? null
            : $"no node can run it; {nodes[0].Hostname} {NodeOffers.FindLack(nodes[0], spec)}";
    }

    private static string RemedyFor(Service service)
    {
        if (service.Run is not null)
            return $"wait for the end of the run, or run orc service rm {service.Id}";
        // A stack cannot be stopped while two of its versions wait for a decision.
        return $"correct what orc ps {service.Id} shows, or run " + (service.Rollout.State == RolloutState.RolloutCanary
            ? $"orc rollout promote {service.Id}"
            : $"orc stack stop {service.Stack} and orc stack start {service.Stack}");
    }

    private static string?[] FindRisks(ClusterState state, StackSpec stack, ServiceSpec spec) =>
    [
        .. IsolationConflicts.Warnings(spec), FindUncovered(spec), FindWeakStandby(state, stack.Name, spec),
        SandboxVolumes.FindShared(state, stack.Name, spec, stack.Services.Where(other => other.Name != spec.Name)),
    ];

    private static string? FindWeakStandby(ClusterState state, string stack, ServiceSpec spec) => (
        from copy in IsolationLevels.KeysOf(spec).Any() ? state.Volumes.Values.SelectMany(volume => volume.Copies) : []
        where copy.Users.Any(user => user.ServiceId == ServiceIds.Of(stack, spec.Name))
        let node = state.Nodes.GetValueOrDefault(copy.Standby?.NodeId ?? "")
        where node is not null && !NodeOffers.Offers(node, spec)
        select $"it cannot fail over to {node.Hostname}, which {NodeOffers.FindLack(node, spec)}").FirstOrDefault();

    private static bool IsTied(ClusterState state, Replica replica, Node node) => replica.NodeId == node.Id
        && (replica.Spec.Mode == ServiceMode.Global || state.Volumes.Values.SelectMany(volume => volume.Copies)
            .Any(copy => copy.NodeId == node.Id && copy.Users.Any(user => user.ServiceId == replica.ServiceId)));

    // A successor that fails again and again is no progress, so only first attempts count.
    private static long ProgressMs(ClusterState state, Service service) => state.ReplicasOf(service.Id).All
        .Where(replica => replica.FailuresInRow == 0 && state.Accounts.DemandsOn(service.Stack).AreMetBy(replica.Spec))
        .Select(replica => replica.CreatedMs).DefaultIfEmpty().Max();

    private static bool HasWeakerReplica(ClusterState state, Service service) =>
        state.Accounts.DemandsOn(service.Stack) is var demands && demands.CalculateSize() > 0
        && state.ReplicasOf(service.Id).All.Any(replica => replica.IsLive() && !demands.AreMetBy(replica.Spec));

    private static string? FindUncovered(ServiceSpec spec)
    {
        if (spec is not { Egress: { } own, DemandedEgress: { } demanded })
            return null;
        var allowed = EgressLists.Entries(demanded);
        return own.Allowed.Where(text => EgressEntry.Parse(text) is { } entry && !allowed.Any(a => a.Admits(entry)))
            .Select(text => $"x-orc-egress has {text}, which the list of the cluster's owner does not cover")
            .FirstOrDefault();
    }
}
