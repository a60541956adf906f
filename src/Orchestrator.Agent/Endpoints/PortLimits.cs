using System.Buffers.Binary;
using System.Net;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Routes;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Computes the rules that refuse the clients which a published port does not allow. A set holds the first
/// and the last address of each allowed network, and one rule for each prefix length looks a client up there. So the
/// rules never change, and a new list is a change of elements like any other.</summary>
internal static class PortLimits
{
    private const string Limited = "limited_ports", Allowed = "allowed_clients";

    /// <summary>The rule that sends a new connection to the check.</summary>
    public const string Jump = $"meta l4proto . th dport @{Limited} jump limiting";

    public static IEnumerable<ElementSet> Sets =>
    [
        new ElementSet(Limited, [ElementPart.Protocol, ElementPart.Port]),
        new ElementSet(Allowed, [ElementPart.Protocol, ElementPart.Port, ElementPart.Address, ElementPart.Address]),
    ];

    public static Rules Of(ServiceEndpoint? service, IpVersion ip) => Of(
        (service?.Ports ?? []).Where(port => port is { Mode: PortMode.Ingress, Published: > 0 })
            .Where(port => Enum.IsDefined(port.Protocol))
            .ToLookup(port => MachinePorts.Name(port.Protocol, port.Published), PortGuards.ClientsOf), ip);

    public static Rules Of(PublishedContainer? container, IpVersion ip) => Of(
        (container?.Ports ?? []).ToLookup(port => MachinePorts.Name(port.Protocol, port.Published), p => p.Clients),
        ip);

    /// <summary>The machine itself is always allowed. That includes the agent, which checks the clients that it relays.
    /// </summary>
    public static string Chain(IpVersion ip)
    {
        var lookups =
            from prefix in Enumerable.Range(1, ip.AddressLength * 8)
            let hosts = HostBits(ip, prefix)
            select $"    meta l4proto . th dport . {ip.Name} saddr & {ToAddress(ip, ~hosts)} . "
                + $"{ip.Name} saddr | {ToAddress(ip, hosts)} @{Allowed} return\n";
        return $"  chain limiting {{\n    fib saddr type local return\n{string.Concat(lookups)}    goto refuse\n  }}";
    }

    // A container can have one port twice, once for each family.
    private static Rules Of(ILookup<string, IReadOnlyList<AddressBlock>?> ports, IpVersion ip)
    {
        var elements = new Dictionary<Element, string>();
        foreach (var port in ports.Where(lists => !lists.Contains(null)))
        {
            var blocks = port.SelectMany(list => list!).Where(block => block.IsIpv6 == ip.IsSix).ToList();
            if (blocks.Exists(block => block.Prefix == 0))
                continue;
            elements[new Element(Limited, port.Key)] = "";
            foreach (var block in blocks)
                elements[new Element(Allowed, $"{port.Key} . {DescribeEnds(ip, block)}")] = "";
        }
        return elements.Count == 0 ? Rules.None : new Rules(Rules.None.Routes, elements);
    }

    private static string DescribeEnds(IpVersion ip, AddressBlock block) =>
        $"{ToAddress(ip, block.Address)} . {ToAddress(ip, block.Address | HostBits(ip, block.Prefix))}";

    private static UInt128 HostBits(IpVersion ip, int prefix) => (UInt128.One << ((ip.AddressLength * 8) - prefix)) - 1;

    private static IPAddress ToAddress(IpVersion ip, UInt128 value)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, value);
        return new IPAddress(bytes[^ip.AddressLength..]);
    }
}
