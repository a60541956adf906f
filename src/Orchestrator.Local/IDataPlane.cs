using System.Net;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Endpoints;

namespace Orchestrator.Local;

/// <summary>The networks, ports and DNS names of the node, which local containers share with replicas.</summary>
internal interface IDataPlane
{
    NodeNetworks Networks { get; }

    BridgeNetworks Bridges { get; }

    IReadOnlyList<Network> ClusterNetworks { get; }

    ClusterPorts ClusterPorts { get; }

    /// <summary>Returns the addresses that no network may contain, because the node needs them.</summary>
    Func<IReadOnlyList<IPAddress>> Servers { get; }

    /// <summary>Changes <see cref="Bridges"/> and sets them up. Changes take turns.</summary>
    Task ChangeBridgesAsync(Action change);

    bool IsPublished(Protocol protocol, string hostIp, int port, string except);

    /// <summary>Repeats <paramref name="attach"/> for some time if a network has no free address.</summary>
    Task<Attachment> AwaitAddressesAsync(Func<Task<Attachment>> attach, CancellationToken cancellation);

    Task PublishLocalAsync(Attachment attachment, LocalRecord container);

    /// <summary>Gives a step of a build its name server, and enforces its egress list if it has one.</summary>
    Task ServeStepAsync(Attachment attachment, IReadOnlyList<string>? egress);

    /// <summary>Returns whether only a network in an egress list opens this address, such as that of a node.</summary>
    bool IsInner(IPAddress address);

    Task UnpublishLocalAsync(string id);

    Task DetachAsync(string id);
}
