using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Finds the ports on which a new replica must listen before it gets traffic. They belong to those entries
/// at which its own version or the one before it has listened. A service without entries awaits all ports of
/// its earlier replicas, while one of those can take its calls.</summary>
public static class AwaitedPorts
{
    // The replicas of a version behave alike, and a service may have thousands.
    private const int MaxWitnesses = 100;

    public static IReadOnlyList<int> Of(ClusterState state, Replica replica)
    {
        if (state.Services.GetValueOrDefault(replica.ServiceId) is not { } service || !CanWait(service, replica))
            return [];
        var spec = service.SpecOf(replica);
        var own = EntryPorts.TcpOf(spec);
        if (HasSidecar(state, service))
            return [];
        if (own.Count == 0)
            return OfInnerPorts(state, service, replica);
        var awaited =
            from version in FindWitnesses(state, service, replica).GroupBy(witness => witness.SpecRevision)
            let open = version.SelectMany(witness => witness.Observed.OpenPorts).ToHashSet()
            let earlier = state.Services[version.First().ServiceId].SpecOf(version.First())
            let theirs = EntryPorts.TcpOf(EntryPorts.Translate(spec, earlier))
            from entry in own.Zip(theirs)
            where open.Contains(entry.Second)
            select entry.First;
        return [.. awaited.Distinct().Order().Take(PortReports.MaxPorts)];
    }

    /// <summary>Returns whether the replica may open a new port in place of the awaited ones. Its callers can have got
    /// that port only if the release has changed another service, too.</summary>
    public static bool MayDiffer(ClusterState state, Replica replica) =>
        replica.State() < ReplicaState.Running && !replica.Spec.HasEntries()
        && state.Stacks.GetValueOrDefault(replica.Stack)?.Spec.Services.Any(other => other.Name != replica.Service
            && state.Services.GetValueOrDefault(ServiceIds.Of(replica.Stack, other.Name))?.SpecRevision
                >= replica.SpecRevision) == true;

    private static List<int> OfInnerPorts(ClusterState state, Service service, Replica replica)
    {
        if (service.Spec.Update?.Order != RolloutOrder.StartFirst || service.Spec.NetworkMode.Length > 0)
            return [];
        var serving = state.ReplicasOf(service.Id).All.Take(MaxWitnesses)
            .Where(other => other.IsServing() && other.Desired == DesiredState.DesiredRunning).ToList();
        // A version that has served knows its own ports, and a rollback must not await those of a failed one.
        var own = state.ReplicasOf(service.Id).All.Take(MaxWitnesses)
            .Where(other => other.SpecRevision == replica.SpecRevision).ToList();
        var witnesses = service.WasGoodBefore() || serving.Exists(own.Contains) ? own : serving;
        var ports = InnerPorts.Among(witnesses.SelectMany(other => other.Observed?.OpenPorts ?? []));
        return serving.Count == 0 ? [] : [.. ports.Distinct().Order().Take(PortReports.MaxPorts)];
    }

    // The clients of a waking service wait by themselves. The node's kernel does not see the sockets of a sandbox.
    private static bool CanWait(Service service, Replica replica) => replica.State() < ReplicaState.Running
        && service is { Run: null, Spec.Job: null } && !service.IsWaking()
        && replica.Spec.IsolationLevel() != Isolation.Sandbox;

    // The sidecar may be the one that listens, and it may start only when this replica serves.
    private static bool HasSidecar(ClusterState state, Service service) =>
        state.Stacks.GetValueOrDefault(service.Stack)?.Spec.Services
            .Any(other => SidecarLinks.OwnerIn(other.NetworkMode) == service.Name) == true;

    private static IEnumerable<Replica> FindWitnesses(ClusterState state, Service service, Replica replica)
    {
        ulong?[] revisions = [replica.SpecRevision, .. FindReplaced(service).Select(version => version?.SpecRevision)];
        return HandedEntries.FindPredecessors(state, service).Prepend(service)
            .SelectMany(each => state.ReplicasOf(each.Id).All.Take(MaxWitnesses))
            .Where(other => other.Observed?.OpenPorts.Count > 0
                && (other.IsLive() || revisions.Contains(other.SpecRevision)));
    }

    // A version that was replaced during its watch has served, and the replicas of those before it may be gone.
    private static IEnumerable<ServiceVersion?> FindReplaced(Service service)
    {
        if (!service.IsUnderWay())
            yield break;
        yield return service.LastWorking();
        if (!service.IsRollback() && service.History is [.., var last] && Versions.FateOf(last) == VersionFate.Starting)
            yield return last;
    }
}
