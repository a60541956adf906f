using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A change of services and containers for which this node must update its nftables table, DNS names and
/// routes.</summary>
public sealed class EndpointChange
{
    /// <summary>If true, services and containers that are not listed were removed.</summary>
    public bool Whole { get; init; }

    /// <summary>The ports that the cluster itself needs, such as those of its servers. Null means that they are
    /// unchanged.</summary>
    public ClusterPorts? ClusterPorts { get; init; }

    /// <summary>The changed services by id. Null means that the service was removed.</summary>
    public Dictionary<string, ServiceEndpoint?> Services { get; } = new(StringComparer.Ordinal);

    /// <summary>The changed containers of this machine by id. Null means that the container was removed.</summary>
    public Dictionary<string, PublishedContainer?> Containers { get; } = new(StringComparer.Ordinal);

    public static EndpointChange To(IEnumerable<ServiceEndpoint> services, IEnumerable<HostPort>? ports = null)
    {
        var change = new EndpointChange { Whole = true };
        foreach (var service in services)
            change.Services[service.ServiceId] = service;
        if (ports?.ToArray() is { Length: > 0 } published)
            change.Containers["container"] = new(published, new Dictionary<string, System.Net.IPAddress>());
        return change;
    }
}
