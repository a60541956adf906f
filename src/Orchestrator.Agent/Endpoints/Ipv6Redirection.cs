using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>
/// Manages the nftables table that redirects connections to published ports on IPv6 addresses to one port of the agent.
/// The agent must not listen on the published ports themselves. Otherwise a program that starts later, such as sshd
/// after a boot, could not open its port. Only the thread in the machine's network namespace may use this class.
/// </summary>
internal sealed class Ipv6Redirection : IDisposable
{
    private const string Table = "orchestrator_ipv6_ports";

    private NetlinkSocket? _nftables;
    private string? _rules;

    /// <summary>Returns the table in nft's syntax, or an empty text if no port needs it.</summary>
    /// <param name="ports">The published ports.</param>
    /// <param name="programs">The sockets on which this machine's programs listen. Their ports are not
    /// redirected.</param>
    /// <param name="relay">The agent's port, to which the connections are redirected.</param>
    /// <param name="bound">The ports that are published at one address.</param>
    public static string Compute(
        IReadOnlySet<int> ports, IReadOnlyCollection<Listener> programs, int relay,
            IEnumerable<IPEndPoint>? bound = null)
    {
        var single = (bound ?? []).Select(place =>
            $"{place.Address} . {place.Port}").Order(StringComparer.Ordinal).ToList();
        var machine = programs.Where(p => p.Protocol == PortProtocol.Tcp && ports.Contains(p.Port)).ToList();
        // Leave out the ports of programs that listen on all addresses, even if only on IPv4 ones. The agent would
        // otherwise make such a program reachable by IPv6.
        var open = ports.Except(machine.Where(p => p.IsAny).Select(p => p.Port)).Order().ToList();
        return open.Count + single.Count == 0 ? "" : $$"""
            table ip6 {{Table}} {
              set ports { type inet_service; {{Elements(open.Select(p => p.ToString(CultureInfo.InvariantCulture)))}} }
              set machine_ports { type ipv6_addr . inet_service; {{Elements(machine
                  .Where(p => !p.IsAny && p.Address is { AddressFamily: AddressFamily.InterNetworkV6, ScopeId: 0 }).Select(p => $"{p.Address} . {p.Port}").Distinct())}} }
              set bound { type ipv6_addr . inet_service; {{Elements(single)}} }
              chain redirecting {
                fib daddr type != local return
                ip6 daddr . tcp dport @machine_ports return
                ip6 daddr . tcp dport @bound dnat to :{{relay}}
                tcp dport @ports dnat to :{{relay}}
              }
              chain from_outside { type nat hook prerouting priority -90; jump redirecting; }
              chain from_here { type nat hook output priority -90; jump redirecting; }
            }

            """;
    }

    /// <summary>Writes these rules to the kernel if they have changed, or if another program has removed
    /// them.</summary>
    /// <exception cref="NftablesException">The kernel refused the rules.</exception>
    public void Ensure(string rules)
    {
        if (!Ipv6.IsHere || (_rules == rules && HasTable() == rules.Length > 0))
            return;
        _rules = null;
        if (rules.Length > 0 || HasTable())
        {
            using var nftables = new Nftables();
            nftables.Run($"add table ip6 {Table}\ndelete table ip6 {Table}\n{rules}");
        }
        _rules = rules;
    }

    public void Dispose() => _nftables?.Dispose();

    private bool HasTable() => NftablesTransaction.HasTable(_nftables ??= NftablesTransaction.OpenSocket(), Table, ipv6: true);

    private static string Elements(IEnumerable<string> elements)
    {
        var all = string.Join(", ", elements);
        return all.Length == 0 ? "" : $"elements = {{ {all} }}";
    }
}
