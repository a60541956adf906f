namespace Orchestrator.Model.Doctor;

/// <summary>A firewall table as text. A rule with an unknown condition is treated as not matching. So a drop may be
/// missed, but no harmless rule is reported.</summary>
internal sealed class FirewallTable(string name)
{
    private const int DeepestJump = 16;

    public string Name => name;

    /// <summary>The rules by chain. If the kernel itself sends packets to a chain, the first line has the hook and the
    /// policy, such as "type filter hook forward ...".</summary>
    public Dictionary<string, List<string>> Chains { get; } = new(StringComparer.Ordinal);

    /// <returns>The verdict, and the rule that gave it. The verdict is null if no rule of the chain decided on the
    /// packet.</returns>
    public (FirewallVerdict? Verdict, string Rule) Judge(string chain, FirewallPacket packet, int depth)
    {
        foreach (var rule in depth > DeepestJump ? [] : Chains.GetValueOrDefault(chain, []))
        {
            switch (Conclusion(rule, packet))
            {
                case ["accept", ..]:
                    return (FirewallVerdict.Accept, rule);
                case ["drop" or "reject", ..]:
                    return (FirewallVerdict.Drop, rule);
                case ["return", ..]:
                    return (null, rule);
                case ["jump", var target, ..] when Judge(target, packet, depth + 1) is { Verdict: not null } end:
                    return end;
                case ["goto", var target, ..]:
                    return Judge(target, packet, depth + 1);
            }
        }
        return (null, "");
    }

    /// <summary>Returns the rule's action for the packet, or nothing if the rule has no action or does not
    /// match.</summary>
    private static ReadOnlySpan<string> Conclusion(string rule, FirewallPacket packet)
    {
        ReadOnlySpan<string> words = Words(rule);
        while (words.Length > 0)
        {
            var taken = Condition(words, packet);
            if (taken == 0)
                return words;
            if (taken < 0)
                return [];
            words = words[taken..];
        }
        return [];
    }

    /// <returns>The number of words to skip: those of a matching condition, or of a part without effect on the match,
    /// such as a counter. Returns 0 if the words begin with the action of the rule, and -1 if the condition does not
    /// match.</returns>
    private static int Condition(ReadOnlySpan<string> words, FirewallPacket packet) => words switch
    {
        ["counter", "packets", _, "bytes", _, ..] => 5,
        ["counter", ..] => 1,
        ["comment", _, ..] => 2,
        ["log", ..] => 1,
        ["prefix" or "level" or "flags" or "group", _, ..] => 2,
        ["iifname" or "iif", "!=", var names, ..] => Names(names, packet.From) ? -1 : 3,
        ["oifname" or "oif", "!=", var names, ..] => Names(names, packet.To) ? -1 : 3,
        ["iifname" or "iif", var names, ..] => Names(names, packet.From) ? 2 : -1,
        ["oifname" or "oif", var names, ..] => Names(names, packet.To) ? 2 : -1,
        ["ct", "state", var states, ..] => states.Contains("new", StringComparison.Ordinal) ? 3 : -1,
        ["ct", "status", "dnat", ..] => packet.IsTranslated ? 3 : -1,
        ["accept" or "drop" or "reject" or "return" or "jump" or "goto", ..] => 0,
        _ => -1,
    };

    private static bool Names(string names, string device) => names.Trim('{', '}').Split(',').Select(n => n.Trim().Trim('"'))
        .Any(n => n.EndsWith('*') ? device.StartsWith(n[..^1], StringComparison.Ordinal) : n == device);

    // Splits a firewall rule into words. Text in quotes or braces is one word.
    internal static string[] Words(string rule)
    {
        var words = new List<string>();
        for (var i = 0; i < rule.Length; i++)
        {
            if (rule[i] == ' ')
                continue;
            var end = rule[i] switch
            {
                '"' => rule.IndexOf('"', i + 1) + 1,
                '{' => rule.IndexOf('}', i) + 1,
                _ => rule.IndexOf(' ', i),
            };
            end = end <= 0 ? rule.Length : end;
            words.Add(rule[i..end]);
            i = end;
        }
        return [.. words];
    }
}
