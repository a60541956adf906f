using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using AddressBlock = Orchestrator.Model.Egress.AddressBlock;

namespace Orchestrator.Model.Routes;

/// <summary>Decides who may use a published port. Its address family and its <c>x-orc-allow</c> limit that.</summary>
public static class PortGuards
{
    public const string Key = "x-orc-allow";

    /// <summary>The limit for all lists of a service together, because each entry takes room in each kernel.</summary>
    public const int MaxEntries = 100_000;

    private static readonly string[] Everybody = [$"{Ports.AllIpv4}/0", $"{Ports.AllIpv6}/0"];

    /// <summary>Returns the networks whose clients may use the port, or null if everybody may.</summary>
    public static IReadOnlyList<AddressBlock>? ClientsOf(PortSpec port) =>
        port.Allow.Count == 0 && port.HostIp == Ports.AddressOf(port) ? null :
        [
            .. port.Allow.AsEnumerable().Concat(port.Allow.Count == 0 ? Everybody : []).Select(AddressBlock.Parse)
                .OfType<AddressBlock>().Where(block => port.HostIp != (block.IsIpv6 ? Ports.AllIpv4 : Ports.AllIpv6))
                .Select(block => block.Masked),
        ];

    /// <summary>Returns whether any machine that can reach a node may use the port.</summary>
    public static bool IsOpen(PortSpec port) =>
        port.Published > 0 && !port.HostIp.StartsWith("127.", StringComparison.Ordinal)
        && (ClientsOf(port)?.Any(block => block.Prefix == 0) ?? true);

    /// <summary>Takes the address family from the ports that an earlier release would get, which knows none.</summary>
    /// <returns>An error for each list of clients that such a release would ignore.</returns>
    public static IReadOnlyList<string> FitToRelease(StackSpec stack, ClusterState state)
    {
        var old = state.Nodes.Values.FirstOrDefault(node => node.Description?.LimitsPorts != true);
        var hasOldServers = state.FormatLevel < FormatLevel.Eighth;
        foreach (var port in stack.Services.SelectMany(service => service.Ports))
            if (hasOldServers || (old is not null && port.Mode == PortMode.Host))
                port.HostIp = Ports.AddressOf(port);
        return
        [
            .. from service in stack.Services
               where (hasOldServers || old is not null) && HasList(service)
               select $"service {service.Name}: `{Key}` of a port needs release 0.8.0 on all machines, and "
                   + $"{(hasOldServers ? "a server" : old!.Hostname)} has an earlier one; run `orc upgrade`",
        ];
    }

    /// <summary>Returns an earlier spec in which each port has the list that only later versions have given it.
    /// </summary>
    internal static ServiceSpec Keep(ServiceSpec? present, ServiceSpec earlier)
    {
        if (present is null || !HasList(present))
            return earlier;
        var (kept, lists) = (earlier.Clone(), present.Ports.ToLookup(Ports.Name, port => port.Allow));
        foreach (var port in kept.Ports.Where(port => port.Allow.Count == 0))
            port.Allow.Add(lists[Ports.Name(port)].FirstOrDefault() ?? []);
        return kept;
    }

    internal static IEnumerable<string> DescribeKept(ServiceSpec earlier, ServiceSpec kept) =>
        kept.Ports.Where(port => port.Allow.Count > 0)
            .IntersectBy(earlier.Ports.Where(port => port.Allow.Count == 0).Select(Ports.Name), Ports.Name).Take(1)
            .Select(port => $"port {Ports.Name(port)} of service {kept.Name} keeps its later {Key}");

    /// <summary>Keeps out an agent that would open the limited ports to everybody.</summary>
    internal static Refusal? RefuseAgent(Draft draft, PutNode put) =>
        put.Description is { LimitsPorts: false }
        && draft.Services.Where(service => HasList(service.Spec)).Select(service => service.Id)
            .Min(StringComparer.Ordinal) is { } limited
            ? Refuse.Invalid($"node {put.Hostname}: a port of {limited} has `{Key}`; install release 0.8.0 there")
            : null;

    private static bool HasList(ServiceSpec spec) => spec.Ports.Any(port => port.Allow.Count > 0);
}
