using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Reads the ports that a new container publishes.</summary>
internal static class PortRequest
{
    public static IEnumerable<PortSpec> Read(RequestJson host, IEnumerable<string> exposed)
    {
        var bound = host["PortBindings"].Entries
            .SelectMany(port => port.Value.Items.Select(binding => Bind(Parse(port.Name), binding))).Distinct()
            .ToList();
        return !host["PublishAllPorts"].IsTrue ? bound
            : bound.Concat(exposed.Select(Parse).ExceptBy(bound.Select(ContainerWords.Target), ContainerWords.Target));
    }

    public static PortSpec Parse(string text) =>
        TryParse(text) ?? throw DockerException.Invalid($"invalid port \"{text}\": expected one such as 80/tcp");

    public static PortSpec? TryParse(string text) =>
        $"{text}/tcp".ToLowerInvariant().Split('/') is [var number, ("tcp" or "udp" or "sctp") and var protocol, ..]
        && ushort.TryParse(number, out var target)
            ? new() { Target = target, Protocol = Enum.Parse<Protocol>(protocol, true), Mode = PortMode.Host } : null;

    private static PortSpec Bind(PortSpec port, RequestJson binding)
    {
        port.HostIp = binding["HostIp"].Text is "0.0.0.0" or "::" ? "" : binding["HostIp"].Text;
        port.Published = ushort.TryParse("0" + binding["HostPort"].Text, out var number) ? number
            : throw binding["HostPort"].Refuse("one port, or nothing for a free one");
        return port;
    }
}
