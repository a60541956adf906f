using System.Text;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds rules of iptables-legacy that drop the traffic of containers. The nft command does not show these
/// rules, so they are converted to its format for <see cref="FirewallReading"/>.</summary>
public static class LegacyRules
{
    /// <param name="saved">The output of <c>iptables-legacy -S</c>.</param>
    public static IReadOnlyList<FirewallDrop> Drops(string saved)
    {
        var chains = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var words in saved.Split('\n').Select(FirewallTable.Words))
        {
            if (words is ["-P", var own, var policy])
                Chain(own).Insert(0, $"type filter hook {own.ToLowerInvariant()} priority filter; policy {policy.ToLowerInvariant()};");
            else if (words is ["-A", var chain, ..])
                Chain(chain).Add(Translate(words.AsSpan(2)));
        }
        var text = new StringBuilder("table ip filter {\n");
        foreach (var (name, rules) in chains)
            text.Append("chain ").Append(name).Append(" {\n").AppendJoin('\n', rules).Append("\n}\n");
        var drops = FirewallReading.Drops(text.Append('}').ToString());
        foreach (var drop in drops)
            drop.Legacy = true;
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
        ["-j", "ACCEPT" or "DROP" or "REJECT" or "RETURN", ..] => words[1].ToLowerInvariant(),
        ["-j", var chain, ..] => $"jump {chain}",
        ["-g", var chain, ..] => $"goto {chain}",
        _ => "unknown",
    };

    private static string Name(string name) => name.EndsWith('+') ? name[..^1] + "*" : name;
}
