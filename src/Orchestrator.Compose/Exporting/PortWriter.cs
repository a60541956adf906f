using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the ports of a service. Neighbours become one range.</summary>
internal static class PortWriter
{
    public static YamlNode? Write(IEnumerable<PortSpec> ports)
    {
        List<(PortSpec First, int Count)> ranges = [];
        foreach (var port in ports)
            if (ranges is [.., var (first, count)] && Continues(first, count, port))
                ranges[^1] = (first, count + 1);
            else
                ranges.Add((port, 1));
        return List(ranges.Select(range => Write(range.First, range.Count)));
    }

    private static bool Continues(PortSpec first, int count, PortSpec port)
    {
        var next = new PortSpec(first) { Target = first.Target + count };
        next.Published = first.Published == 0 ? 0 : first.Published + count;
        return first.PublishedLast == 0 && next.Equals(port);
    }

    private static YamlNode Write(PortSpec port, int count)
    {
        var target = Range(port.Target, port.Target + count - 1);
        var published =
            If(port.Published > 0, Range(port.Published, Math.Max(port.PublishedLast, port.Published + count - 1)));
        var protocol = If(port.Protocol != Protocol.Tcp, Ports.Name(port.Protocol));
        if (port is { Mode: PortMode.Ingress, Name: "", Allow.Count: 0 })
            return Text(If(port.HostIp.Length > 0, port.HostIp == Ports.AllIpv6 ? "[::]:" : $"{port.HostIp}:")
                + If((port.HostIp + published).Length > 0, $"{published}:")
                + target + If(protocol.Length > 0, $"/{protocol}"));
        return new Section
        {
            { "name", port.Name },
            { "target", count == 1 ? Number(port.Target) : Text(target) },
            { "published", published },
            { "host_ip", port.HostIp },
            { "protocol", protocol },
            { "mode", If(port.Mode == PortMode.Host, "host") },
            { PortGuards.Key, Several(port.Allow) },
        }.Node;
    }

    private static string Range(int first, int last) => Invariant($"{first}") + If(last > first, Invariant($"-{last}"));
}
