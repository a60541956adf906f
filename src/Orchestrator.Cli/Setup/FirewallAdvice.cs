using System.Net;
using Orchestrator.Model;
using Orchestrator.Model.Networks;

namespace Orchestrator.Cli.Setup;

/// <summary>Says which commands a new machine and the other machines need, so that their firewalls let all work.
/// </summary>
/// <param name="Name">The name of the new machine.</param>
/// <param name="Node">Its node, or null if it runs no containers.</param>
/// <param name="IsServer">True if it is a server.</param>
internal sealed record FirewallAdvice(string Name, Node? Node, bool IsServer)
{
    private static readonly string[] Firewalls = ["ufw", "firewalld"];

    /// <summary>The addresses of the new machine. Texts that are no IP addresses are ignored.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    public required IReadOnlyList<Node> OtherNodes { get; init; }

    public required IReadOnlyList<ServerMember> OtherServers { get; init; }

    public bool IsInTunnel { get; init; }

    private IEnumerable<string> Peers =>
        OtherNodes.SelectMany(AddressesOf).Concat(OtherServers.Select(server => HostOf(server.ApiAddress)));

    // VXLAN must not be opened to the internet.
    private bool NeedsTunnel => IsInTunnel
        || (Node is not null && PublicTraffic.CrossesInternet([.. OtherNodes.Append(Node).Select(n => n.Description)]));

    public static IEnumerable<string> AddressesOf(Node? node) =>
        node?.Description is { OutboundOnly: false } machine ? [machine.Address, machine.DataAddress] : [];

    public static string HostOf(string address) => address[..Math.Max(address.LastIndexOf(':'), 0)].Trim('[', ']');

    /// <param name="firewall">That of the new machine: "ufw", "firewalld" or an empty text.</param>
    public IEnumerable<string> Lines(string firewall) =>
    [
        .. ForNewMachine(firewall), .. Firewalls.SelectMany(ForOthers),
        "Other firewalls, such as the provider's, must allow the same ports in both directions.",
    ];

    private IEnumerable<string> ForNewMachine(string firewall) => Section(
        firewall.Length > 0 ? $"{Name} runs {firewall}. Run this there as root:"
            : $"If {Name} uses nftables, its input chain needs these rules:",
        (Node is null ? [] : FirewallCommands.ForContainers(firewall)).Union(Open(firewall, Node, IsServer, Peers)));

    // The firewalls of the other machines are unknown. Machines that need the same commands share a section.
    private IEnumerable<string> ForOthers(string firewall) =>
        from name in OtherServers.Select(server => server.Hostname).Union(OtherNodes.Select(node => node.Hostname))
        let node = Node is null ? null : OtherNodes.FirstOrDefault(each => each.Hostname == name)
        let isServer = OtherServers.Any(server => server.Hostname == name)
        where (node is not null || isServer) && (NeedsTunnel || Valid(Addresses).Count > 0)
        group name by string.Join('\n', Open(firewall, node, isServer, Addresses)) into same
        from line in Section(
            $"If {string.Join(" or ", same)} runs {firewall}, run this there as root:", same.Key.Split('\n'))
        select line;

    private IEnumerable<string> Open(string firewall, Node? node, bool isServer, IEnumerable<string> peers) =>
        NeedsTunnel ? FirewallCommands.ForTunnel(firewall, node, isServer, Valid(peers), withRaft: IsServer)
            : FirewallCommands.For(firewall, node, isServer, Valid(peers), withRaft: IsServer);

    // Root pastes these lines, and the scope of an IPv6 address could be any text.
    private static List<string> Valid(IEnumerable<string> addresses) =>
        [.. addresses.Where(address => !address.Contains('%') && IPAddress.TryParse(address, out _)).Distinct()];

    private static IEnumerable<string> Section(string heading, IEnumerable<string> commands) =>
        commands.Select(command => $"  {command}").Prepend(Text.OneLine(heading));
}
