using Orchestrator.Model.Egress;

namespace Orchestrator.Model.Doctor;

/// <summary>The first packet of a TCP connection over IPv4. It stands for all packets of its kind.</summary>
/// <param name="Hook">"forward" or "input".</param>
/// <param name="From">The interfaces on which it may arrive.</param>
/// <param name="To">The interfaces on which it may leave.</param>
public sealed record FirewallPacket(string Hook, IReadOnlyList<string> From, IReadOnlyList<string> To)
{
    public bool IsTranslated { get; private init; }

    /// <summary>The destination port, or 0 for any.</summary>
    public int Port { get; private init; }

    /// <summary>The ranges that contain both addresses. The list is empty if they are unknown.</summary>
    public IReadOnlyList<AddressBlock> Ranges { get; private init; } = [];

    /// <summary>Returns packets to the outside, to a published port, and to and from another worker.</summary>
    /// <param name="outer">The machine's own interfaces.</param>
    /// <param name="subnets">The networks of containers, if they are known.</param>
    public static IReadOnlyList<FirewallPacket> OfContainers(IReadOnlyList<string> outer, IEnumerable<string> subnets)
    {
        var ranges = subnets.Select(AddressBlock.Parse).OfType<AddressBlock>().ToList();
        return
        [
            new FirewallPacket("forward", ["orcv*"], outer),
            new FirewallPacket("forward", outer, ["orcv*"]) { IsTranslated = true },
            new FirewallPacket("forward", ["orcv*"], ["orc-vx*"]) { Ranges = ranges },
            new FirewallPacket("forward", ["orc-vx*"], ["orcv*"]) { Ranges = ranges },
        ];
    }

    public static FirewallPacket ToPort(IReadOnlyList<string> outer, int port) =>
        new FirewallPacket("input", outer, []) { Port = port };
}
