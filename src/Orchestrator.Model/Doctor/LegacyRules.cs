using System.Text;

namespace Orchestrator.Model.Doctor;

/// <summary>Reads rules in the syntax of iptables, by converting them for <see cref="FirewallReading"/>. The nft
/// command does not show those of iptables-legacy, and may hide the conditions of those of iptables-nft.</summary>
public static class LegacyRules
{
    /// <param name="saved">The output of <c>iptables -S</c>.</param>
    /// <param name="isLegacy">False if the output is that of iptables-nft.</param>
    public static IReadOnlyList<FirewallDrop> Drops(string saved, IReadOnlyList<FirewallPacket> packets, bool isLegacy)
    {
        var chains = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var words in saved.Split('\n').Select(FirewallRule.Words))
        {
            if (words is ["-P", var own, var policy])
                Chain(own).Insert(0, $"type filter hook {own.ToLowerInvariant()} priority filter; policy {policy.ToLowerInvariant()};");
            else if (words is ["-A", var chain, ..])
                Chain(chain).Add(Translate(words.AsSpan(2)));
        }
        var text = new StringBuilder("table ip filter {\n");
        foreach (var (name, rules) in chains)
            text.Append("chain ").Append(name).Append(" {\n").AppendJoin('\n', rules).Append("\n}\n");
        var drops = FirewallReading.Drops(text.Append('}').ToString(), packets);
        foreach (var drop in drops)
            drop.Legacy = isLegacy;
        return drops;

        List<string> Chain(string name) => chains.TryGetValue(name, out var rules) ? rules : chains[name] = [];
    }

    private static string Translate(ReadOnlySpan<string> words) => words switch
    {
        [] => "",
        ["!", "-i", var name, .. var rest] => $"iifname != \"{Name(name)}\" {Translate(rest)}",
        ["!", "-o", var name, .. var rest] => $"oifname != \"{Name(name)}\" {Translate(rest)}",
        ["-i", var name, .. var rest] => $"iifname \"{Name(name)}\" {Translate(rest)}",
        ["-o", var name, .. var rest] => $"oifname \"{Name(name)}\" {Translate(rest)}",
        ["-m", "comment", "--comment", _, .. var rest] => Translate(rest),
        ["-m", "conntrack" or "state", "--ctstate" or "--state", var states, .. var rest] => $"ct state {states.ToLowerInvariant()} {Translate(rest)}",
        ["-s", var range, .. var rest] => $"ip saddr {range} {Translate(rest)}",
        ["-d", var range, .. var rest] => $"ip daddr {range} {Translate(rest)}",
        ["-p", var protocol, .. var rest] => $"ip protocol {protocol} {Translate(rest)}",
        ["-m", "tcp" or "multiport", .. var rest] => Translate(rest),
        ["--dport" or "--dports", var ports, .. var rest] => $"th dport {ports.Replace(':', '-')} {Translate(rest)}",
        ["-j", "NFQUEUE", ..] => "queue",
        ["-j", "ACCEPT" or "DROP" or "REJECT" or "RETURN", ..] => words[1].ToLowerInvariant(),
        ["-j", var chain, ..] => $"jump {chain}",
        ["-g", var chain, ..] => $"goto {chain}",
        ["!", _, .. var rest] => $"unknown {Translate(rest)}",
        _ => $"unknown {Translate(words[1..])}",
    };

    private static string Name(string name) => name.EndsWith('+') ? name[..^1] + "*" : name;
}
