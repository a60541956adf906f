using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using static Orchestrator.Compose.Exporting.Nodes;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the ports of a service. Neighbours become one range.</summary>
internal static class PortWriter
{
    public static YamlNode? Write(IEnumerable<PortSpec> ports) => List(PortRun.Of(ports).Select(Write));

    private static YamlNode Write(PortRun run)
    {
        var (port, target, published) = (run.First, run.Targets, If(run.First.Published > 0, run.Published));
        var protocol = If(port.Protocol != Protocol.Tcp, Ports.Name(port.Protocol));
        if (port is { Mode: PortMode.Ingress, Name: "", Allow.Count: 0 })
            return Text(If(port.HostIp.Length > 0, port.HostIp == Ports.AllIpv6 ? "[::]:" : $"{port.HostIp}:")
                + If((port.HostIp + published).Length > 0, $"{published}:")
                + target + If(protocol.Length > 0, $"/{protocol}"));
        return new Section
        {
            { "name", port.Name },
            { "target", run.Count == 1 ? Number(port.Target) : Text(target) },
            { "published", published },
            { "host_ip", port.HostIp },
            { "protocol", protocol },
            { "mode", If(port.Mode == PortMode.Host, "host") },
            { PortGuards.Key, Several(port.Allow) },
        }.Node;
    }
}
