using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;

namespace Orchestrator.Display;

/// <summary>Lists the addresses that a user can type to reach a service from outside.</summary>
public static class ServiceAddresses
{
    /// <param name="replicas">The replicas of the service, or of more. A port of the host works only on their nodes.
    /// </param>
    public static List<string> Of(Service service, IEnumerable<Node> nodes, IEnumerable<Replica> replicas)
    {
        var usable = nodes.OrderByDescending(node => node.Answers())
            .ThenBy(node => node.Description?.OutboundOnly == true)
            .ThenBy(node => node.Hostname, StringComparer.Ordinal).ToList();
        var hosting = replicas.Where(replica => replica.ServiceId == service.Id && replica.IsServing())
            .Select(replica => replica.NodeId).ToHashSet();
        var own = usable.Find(node => hosting.Contains(node.Id));
        var ports = PortRun.Of(service.Spec.Ports.Where(port => port.Published > 0))
            .Select(run => Describe(run, run.First.Mode == PortMode.Host ? own : usable.FirstOrDefault()));
        var routes = service.Spec.Http.Select(route => Describe(route, usable.FirstOrDefault()));
        return [.. routes.Concat(ports).Distinct()];
    }

    private static string Describe(PortRun run, Node? node)
    {
        var port = run.First;
        var host = Ports.AddressOf(port).Length == 0 ? AddressOf(node) : port.HostIp;
        var protocol = port.Protocol == Protocol.Tcp ? "" : $"/{port.Protocol.ToString().ToLowerInvariant()}";
        var place = port.HostIp is "::1" || host.StartsWith("127.", StringComparison.Ordinal) ? " on the nodes" : "";
        return $"{Bracket(host)}:{run.Published}{protocol}{place}";
    }

    private static string Describe(HttpRoute route, Node? node) => $"{(route.HasTls() ? "https" : "http")}://"
        + (route.Host is "" or "*" ? Bracket(AddressOf(node)) : route.Host) + route.Path;

    private static string AddressOf(Node? node) =>
        node?.Description?.Address is { Length: > 0 } address ? address : node?.Hostname ?? "NODE";

    private static string Bracket(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
}
