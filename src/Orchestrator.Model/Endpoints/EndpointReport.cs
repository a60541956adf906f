using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Endpoints;

/// <summary>Shows users the addresses of a service and all its replicas, including those without traffic.</summary>
public static class EndpointReport
{
    /// <summary>Returns the addresses and replicas of a service, or null if the service has no virtual IP or is being
    /// removed.</summary>
    public static EndpointStatus? Of(ClusterState state, Service service)
    {
        if (EndpointView.Compute(state, service) is not { Networks.Count: > 0 } endpoint)
            return null;
        var serving = endpoint.Networks.SelectMany(n => n.Backends).DistinctBy(b => b.ReplicaId).ToDictionary(b => b.ReplicaId, StringComparer.Ordinal);
        return new EndpointStatus
        {
            Stack = service.Stack,
            Service = service.Name,
            Addresses = { endpoint.Networks.Select(n => AddressOf(state, n)) },
            Ports = { endpoint.Ports.Union(service.Spec.Ports.Where(port => port.Mode == PortMode.Host)) },
            Http = { endpoint.Http },
            Backends = { state.ReplicasOf(service.Id).All.Where(r => r.IsLive()).OrderBy(r => r.Slot).ThenBy(r => r.CreatedMs).Select(r => BackendOf(state, r, serving.GetValueOrDefault(r.Id))) },
        };
    }

    private static EndpointAddress AddressOf(ClusterState state, EndpointNetwork network) => new()
    {
        NetworkId = network.NetworkId,
        VirtualIp = network.VirtualIp,
        VirtualIpv6 = state.Networks.TryGetValue(network.NetworkId, out var known) && Ipv6Subnet.TryParse(known.Ipv6Subnet, out var subnet) ? subnet.AddressOf(network.VirtualIp) : "",
    };

    private static BackendStatus BackendOf(ClusterState state, Replica replica, Backend? serving)
    {
        var shown = replica.Clone();
        shown.Spec = null;
        return new BackendStatus
        {
            Replica = shown, Hostname = state.Nodes.GetValueOrDefault(replica.NodeId)?.Hostname ?? "", Serving = serving is not null, Canary = serving?.Canary == true,
        };
    }
}
