using System.Net;
using Orchestrator.Linux.Netlink;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A port that a service or container publishes on this machine.</summary>
/// <param name="Owner">The name of the service or container for messages, such as "shop/web".</param>
/// <param name="Port">The published port with its protocol and address.</param>
/// <param name="IsGuarded">If true, containers must not use the port over IPv6. The service allows only some callers
/// (`x-orc-allow`). But the agent forwards IPv6 connections, so the service would see the agent as the caller.</param>
/// <param name="Clients">The networks whose clients may use the port. Null means that everybody may.</param>
internal sealed record PublishedPort(string Owner, PortSpec Port, bool IsGuarded, IReadOnlyList<AddressBlock>? Clients)
{
    public bool IsOnAll => Ports.AddressOf(Port).Length == 0;
}

/// <summary>Tracks the ports that are published on this machine, and the programs that already listen on some of them.
/// The methods are not thread-safe, but the properties are.</summary>
internal sealed class PublishedPorts(EndpointTable table, Ipv6Ports ipv6, Func<IEnumerable<IPAddress>> gateways)
{
    private const int TroublesMost = 12;

    private readonly ProgramNames _names = new();
    private ClusterPorts _cluster = ClusterPorts.Of([]);
    private IReadOnlyList<PublishedPort> _published = [];
    private IReadOnlyList<Listener> _named = [];

    /// <summary>Messages about the published ports that do not answer here, with the reason.</summary>
    public IReadOnlyList<string> Troubles { get; private set; } = [];

    /// <summary>
    /// The ports of programs, as reported to the leader. The leader can warn users before they publish such a port.
    /// </summary>
    public ProgramPorts Programs { get; private set; } = new();

    public Task UpdateAsync(ClusterPorts cluster, IReadOnlyList<PublishedPort> published)
    {
        (_cluster, _published) = (cluster, published);
        UpdateTroubles();
        var open = published.Where(p => p is { IsOnAll: true, Port.Protocol: Protocol.Tcp } && _cluster.UserOf(Protocol.Tcp, p.Port.Published) is null).ToList();
        // A port without IPv6 clients must be closed there, so that a client with both families tries the other one.
        open.RemoveAll(p => p.Clients?.Any(block => block.IsIpv6) == false);
        ipv6.Clients = open.GroupBy(p => p.Port.Published, p => p.Clients).Where(lists => !lists.Contains(null))
            .ToDictionary(lists => lists.Key, lists => lists.SelectMany(list => list!).ToArray());
        ipv6.Bound = published.Where(p => !p.IsOnAll && p.Port.HostIp.Contains(':', StringComparison.Ordinal))
            .Select(p => new IPEndPoint(IPAddress.Parse(p.Port.HostIp), p.Port.Published)).ToHashSet();
        return ipv6.SetAsync(open.Select(p => p.Port.Published).ToHashSet(), open.Where(p => p.IsGuarded).Select(p => p.Port.Published).ToHashSet(), table.Programs);
    }

    /// <summary>
    /// Checks on which ports programs listen now. A program gets the connections to a published port on which it
    /// listens. When it ends, the service gets them again.
    /// </summary>
    public async Task LookAsync()
    {
        if (await table.LookAsync())
            await UpdateAsync(_cluster, _published);
        if (ReferenceEquals(_named, table.Programs))
            return;
        _named = table.Programs;
        _names.Learn(_named.Select(p => p.Inode));
        Programs = ToReport(_named);
        UpdateTroubles();
    }

    private void UpdateTroubles()
    {
        var all = _published.Select(p => _cluster.UserOf(p.Port.Protocol, p.Port.Published) is { } user
            ? $"port {Ports.Name(p.Port)} of {p.Owner} does not answer: {user}; publish another port"
            : TakenPorts.Trouble(p.Owner, p.Port, Programs.Ports)).OfType<string>().Distinct().Order(StringComparer.Ordinal).ToList();
        IEnumerable<string> more = all.Count > TroublesMost ? [$"{all.Count - TroublesMost} more published ports do not answer"] : [];
        IEnumerable<string> blind = table.LookError is { } error
            ? ["it is not known on which ports this machine's own programs listen, so published ports may take their "
                + $"connections: {error}"]
            : [];
        Troubles = [.. blind, .. all.Take(TroublesMost), .. more];
    }

    // Program names may contain characters that are unsafe to show in a terminal. Keep them here, because the code that
    // shows the names removes them.
    private ProgramPorts ToReport(IEnumerable<Listener> programs)
    {
        var own = gateways().ToHashSet();
        var ports = programs.Where(p => p.IsOnAll(ipv6: false) || (!p.IsAny && !IPAddress.IsLoopback(p.Address) && !own.Contains(p.Address)))
            .Select(p => new ProgramPort
            {
                Port = p.Port, Protocol = MachinePorts.ProtocolOf(p),
                Address = p.IsAny ? "" : p.Address.ToString(), Program = _names.Of(p.Inode),
            }).Distinct().OrderBy(p => p.Port).ThenBy(p => p.Protocol).ThenBy(p => p.Address, StringComparer.Ordinal);
        return new ProgramPorts { Ports = { ports.Take(TakenPorts.Most) } };
    }
}
