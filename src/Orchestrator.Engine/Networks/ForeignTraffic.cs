using Orchestrator.Linux;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Engine.Networks;

/// <summary>Keeps the machine from routing for its neighbours if it forwards packets only because of containers. A
/// machine that forwarded before is left alone.</summary>
/// <param name="runDirectory">Has the marks, because the kernel's setting also ends with a reboot.</param>
internal sealed class ForeignTraffic(string runDirectory)
{
    private const string Table = "orchestrator_forwarding";

    // These programs may start later, and then rely on the forwarding that is on already.
    private static readonly string[] s_others =
        ["docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr"];

    private static readonly (string Family, string Setting)[] s_families =
        [("ip", "net/ipv4/ip_forward"), ("ip6", "net/ipv6/conf/all/forwarding")];

    /// <summary>Must be called before forwarding is turned on.</summary>
    public void Ensure(Nftables nftables, bool hasIpv6)
    {
        Directory.CreateDirectory(runDirectory);
        foreach (var (family, setting) in s_families.Take(hasIpv6 ? 2 : 1))
        {
            if (Sysctl.Read(setting) == "0")
                File.WriteAllBytes(MarkOf(family), []);
            if (File.Exists(MarkOf(family))
                && !nftables.Run($"list tables {family}").Contains($" {Table}\n", StringComparison.Ordinal))
                nftables.Run(Rules(family));
        }
    }

    public static string ReadSettings(bool hasIpv6) =>
        string.Concat(s_families.Take(hasIpv6 ? 2 : 1).Select(family => Sysctl.Read(family.Setting)));

    /// <summary>Removes the rules. Forwarding is turned off again, unless another program needs it by now.</summary>
    public void Remove(Nftables nftables, RouteSocket route)
    {
        var isNeeded = route.Links().Any(link => s_others.Any(o => link.Name.StartsWith(o, StringComparison.Ordinal)));
        foreach (var (family, setting) in s_families.Where(f => File.Exists(MarkOf(f.Family))))
        {
            if (!isNeeded)
                Sysctl.Write(setting, "0");
            nftables.Run($"add table {family} {Table}\ndelete table {family} {Table}\n");
            File.Delete(MarkOf(family));
        }
    }

    private string MarkOf(string family) => Path.Combine(runDirectory, $"forwarding-{family}");

    private static string Accept(string start) => $"    iifname \"{start}*\" accept\n    oifname \"{start}*\" accept\n";

    // Frames within one bridge also pass this hook if the module br_netfilter is loaded.
    private static string Rules(string family) => $$"""
        table {{family}} {{Table}} {
          chain forward {
            type filter hook forward priority filter;
        {{string.Concat(s_others.Prepend("orc").Select(Accept))}}
            ct status dnat accept
            meta iifkind "bridge" meta oifkind "bridge" accept
            drop
          }
        }

        """;
}
