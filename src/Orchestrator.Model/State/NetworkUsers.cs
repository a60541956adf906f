using Orchestrator.Model.Specs;

namespace Orchestrator.Model.State;

public static class NetworkUsers
{
    /// <summary>Returns the services that are on a network or still have replicas there.</summary>
    public static IEnumerable<Service> Of(ClusterState state, Network network) => state.Services.Values.Where(s => IsOn(s, state.ReplicasOf(s.Id), network.Id));

    internal static bool IsOn(Service service, ServiceReplicas replicas, string network) =>
        service.VirtualIps.ContainsKey(network) || IsToRunOn(service, network) || replicas.All.Any(r => r.IsLive() && IsOn(r, network));

    internal static bool IsOn(Replica replica, string network) => NetworkNames.IdsOf(replica.Stack, replica.Spec).Contains(network);

    internal static bool HasUnclaimed(IEnumerable<Node> nodes, string network) =>
        nodes.Any(n => n.Unclaimed.Any(u => NetworkNames.IdsOf(u.Stack, u.Spec).Contains(network)));

    // Returns whether a run of a job is going to use the network. Only its spec shows this, because a run has no
    // virtual IP, and its replicas may not exist yet.
    private static bool IsToRunOn(Service service, string network) =>
        service.Run is not null && !service.IsEndedRun() && NetworkNames.IdsOf(service.Stack, service.Spec).Contains(network);
}
