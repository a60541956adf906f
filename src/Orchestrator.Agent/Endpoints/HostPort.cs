using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A port of one local container that is published on this machine only (`mode: host`). The container sees the
/// clients' addresses.</summary>
/// <param name="Protocol">The protocol, such as TCP.</param>
/// <param name="Published">The port on this machine.</param>
/// <param name="HostAddress">The address of this machine on which the port is published. Null means all
/// addresses.</param>
/// <param name="ContainerAddress">The container's address in its first network that is not internal, because its
/// answers leave through the gateway of that network.</param>
/// <param name="Target">The port in the container.</param>
public sealed record HostPort(
    Protocol Protocol, int Published, IPAddress? HostAddress, IPAddress ContainerAddress, int Target)
{
    /// <summary>The networks whose clients may use the port. Null means that everybody may.</summary>
    public IReadOnlyList<AddressBlock>? Clients { get; init; }

    public static HostPort Of(PortSpec port, IPAddress container) => new HostPort(
        port.Protocol, port.Published, Ports.AddressOf(port) is { Length: > 0 } one ? IPAddress.Parse(one) : null,
        container, port.Target)
    {
        Clients = PortGuards.ClientsOf(port),
    };
}

/// <summary>The ports and addresses by which others reach a container of this machine.</summary>
/// <param name="Ports">The ports that are published on this machine only.</param>
/// <param name="Addresses">The container's addresses by the id of the network.</param>
public sealed record PublishedContainer(IReadOnlyList<HostPort> Ports, IReadOnlyDictionary<string, IPAddress> Addresses)
{
    public string ServiceId { get; init; } = "";

    /// <summary>
    /// True if the service allows only some callers (`x-orc-allow`), so that others cannot reach the container. This
    /// value is used until the leader has sent the service's own setting.
    /// </summary>
    public bool IsGuarded { get; init; }

    /// <summary>True for a new replica of a service with `x-orc-sleep`. Its clients wait until it listens.</summary>
    public bool IsStarting { get; init; }
}

/// <summary>The facts about this machine from which <see cref="Balancing"/> computes the rules for services.</summary>
/// <param name="Networks">The networks by id.</param>
/// <param name="Outward">The addresses from which this machine's containers send traffic out of the cluster.</param>
public sealed record NodeView(IReadOnlyDictionary<string, LocalNetwork> Networks, IReadOnlySet<IPAddress> Outward);
