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
            : bound.Concat(exposed.SelectMany(Expand)
                .ExceptBy(bound.Select(ContainerWords.Target), ContainerWords.Target));
    }

    /// <summary>Adds the protocol. A range such as 9010-9050 stays one entry, because clients compare it.</summary>
    public static string ReadExposed(string text)
    {
        var (first, last) = ParseRange(text);
        return (first < last.Target ? $"{first}-" : "") + ContainerWords.Target(last);
    }

    public static PortSpec Parse(string text) =>
        TryParse(text) ?? throw BadPort(text.Split('/')[0], "one such as 80/tcp");

    public static PortSpec? TryParse(string text) =>
        $"{text}/tcp".ToLowerInvariant().Split('/') is [var number, ("tcp" or "udp" or "sctp") and var protocol, ..]
        && ushort.TryParse(number, out var target)
            ? new() { Target = target, Protocol = Enum.Parse<Protocol>(protocol, true), Mode = PortMode.Host } : null;

    private static (int First, PortSpec Last) ParseRange(string text) =>
        text.Split('-', 2) is [var start, var end] && ushort.TryParse(start, out var first)
        && TryParse(end) is { } last && first <= last.Target ? (first, last) : (Parse(text).Target, Parse(text));

    private static IEnumerable<PortSpec> Expand(string exposed)
    {
        var (first, last) = ParseRange(exposed);
        return Enumerable.Range(first, last.Target - first + 1).Select(port => new PortSpec(last) { Target = port });
    }

    private static DockerException BadPort(string port, string expected) =>
        DockerException.Invalid($"invalid port specification: \"{port}\"; expected {expected}");

    private static PortSpec Bind(PortSpec port, RequestJson binding)
    {
        port.HostIp = binding["HostIp"].Text;
        var ends = binding["HostPort"].Text.Split('-', 2);
        (port.Published, port.PublishedLast) = ushort.TryParse("0" + ends[0], out var first)
            && ushort.TryParse("0" + ends[^1], out var last) && (first == last || (first > 0 && first < last))
            ? (first, first == last ? 0 : last)
            : throw BadPort(binding["HostPort"].Text, "a port, a range such as 8000-8009, or nothing for a free port");
        return port;
    }
}
