using System.Globalization;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Endpoints;

/// <summary>Finds published ports that do not answer on some nodes, because other programs on these machines listen
/// there.</summary>
public static class TakenPorts
{
    /// <summary>The number of ports that a node reports. If its programs listen on more, there are no warnings for the
    /// highest ones.</summary>
    public const int Most = 256;

    private const int NodesNamed = 3, NameMost = 64;

    /// <param name="stack">The spec of the stack.</param>
    /// <param name="nodes">The nodes with the ports on which their programs listen.</param>
    /// <returns>For example "port 22 of shop/git does not answer on worker-1: sshd listens there".</returns>
    public static IEnumerable<string> Warnings(StackSpec stack, IReadOnlyCollection<(string Hostname, IReadOnlyList<ProgramPort> Ports)> nodes) =>
        from published in stack.Services.SelectMany(s => s.Ports.Select(p => (Owner: $"{stack.Name}/{s.Name}", Port: p)))
            .Concat(stack.Services.SelectMany(HttpRoutes.Needed).Distinct().Select(p => (Owner: "HTTP routes", Port: new PortSpec { Published = p })))
        from taken in from node in nodes
                      let holder = Holder(published.Port, node.Ports)
                      where holder is not null
                      group node.Hostname by (holder.Program, holder.Address)
        select Sentence(published.Owner, published.Port, $" on {Names([.. taken.Order(StringComparer.Ordinal)])}", taken.Key.Program, taken.Key.Address);

    /// <summary>Returns the warning of <see cref="Warnings"/> for one port and one node, without the node's
    /// name.</summary>
    /// <param name="owner">The service that publishes the port.</param>
    /// <param name="port">The published port.</param>
    /// <param name="programs">The ports on which programs of the node listen.</param>
    public static string? Trouble(string owner, PortSpec port, IEnumerable<ProgramPort> programs) =>
        Holder(port, programs) is { } holder ? Sentence(owner, port, "", holder.Program, holder.Address) : null;

    private static ProgramPort? Holder(PortSpec port, IEnumerable<ProgramPort> programs) => port.Published == 0 ? null : programs
        .Where(p => p.Port == port.Published && p.Protocol == port.Protocol)
        .Where(p => p.Address.Length == 0 || Ports.AddressOf(port).Length == 0 || p.Address == port.HostIp)
        .MinBy(p => p.Address.Length);

    private static string Sentence(string owner, PortSpec port, string on, string program, string address)
    {
        var protocol = port.Protocol == Protocol.Tcp ? "" : $"/{Ports.Name(port.Protocol)}";
        var at = address == port.HostIp || address.Length == 0 ? "" : $" at {address}";
        return string.Create(CultureInfo.InvariantCulture, $"port {port.Published}{protocol} of {owner} does not answer{on}{at}: {Clean(program)} listens there");
    }

    private static string Names(List<string> nodes) => nodes.Count <= NodesNamed ? string.Join(", ", nodes)
        : string.Create(CultureInfo.InvariantCulture, $"{string.Join(", ", nodes.Take(NodesNamed))} and {nodes.Count - NodesNamed} more nodes");

    // Any user of the machine may have chosen the name of a program, and so may a container on the host's network.
    private static string Clean(string program) => program.Length == 0 ? "a program"
        : new PrivateText(string.Concat(program.Take(NameMost).Select(c => char.IsControl(c) ? '?' : c))).ToString();
}
