using Orchestrator.Model.Egress;

namespace Orchestrator.Model.Doctor;

/// <summary>Reads one rule in the syntax of nft. A condition is null if it is unknown, or holds only for some of the
/// packets.</summary>
internal static class FirewallRule
{
    /// <summary>Returns the words of a rule. One with a map of verdicts becomes a rule for each entry.</summary>
    public static IEnumerable<string[]> Expand(string rule)
    {
        var words = Words(rule);
        var at = Array.IndexOf(words, "vmap");
        if (at < 0 || words.ElementAtOrDefault(at + 1) is not ['{', ..] map)
            return [at < 0 ? words : [.. words[..at], "@map", "accept"]];
        return map.Trim('{', '}').Split(',')
            .Select(entry => words[..at].Concat(Words(entry).Where(word => word != ":")).ToArray());
    }

    /// <returns>Whether the rule applies, and the words from its verdict on.</returns>
    public static (bool? Applies, string[] Verdict) Read(string[] words, FirewallPacket packet)
    {
        var at = Array.FindIndex(
            words, word => word is "accept" or "drop" or "reject" or "return" or "jump" or "goto" or "queue");
        if (at < 0)
            return (false, []);
        // The parts of a concatenation or of a mask would look like conditions of their own.
        return (words.Contains(".") || words.Contains("&") ? null : Holds(words.AsSpan(0, at), packet), words[at..]);
    }

    // Text in quotes or braces is one word.
    public static string[] Words(string rule)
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

    private static bool? Holds(ReadOnlySpan<string> words, FirewallPacket packet)
    {
        bool? all = true;
        while (words.Length > 0)
        {
            var (holds, length) = FirstCondition(words, packet);
            all &= holds;
            words = words[length..];
        }
        return all;
    }

    private static (bool? Holds, int Length) FirstCondition(ReadOnlySpan<string> words, FirewallPacket packet) =>
        words switch
        {
            ["counter" or "log", ..] => (true, 1),
            ["packets" or "bytes" or "comment" or "prefix" or "level" or "flags" or "group", _, ..] => (true, 2),
            ["fib", _, _, ..] => (null, 3),
            ["iifname" or "iif", ..] => Compare(words, 1, names => Names(names, packet.From)),
            ["oifname" or "oif", ..] => Compare(words, 1, names => Names(names, packet.To)),
            ["ct", "state", ..] => Compare(
                words, 2, states => states.Contains("new") || (packet.IsTranslated && states.Contains("dnat"))),
            ["ct", "status", "dnat", ..] => (packet.IsTranslated, 3),
            ["meta", "nfproto", ..] => Compare(words, 2, families => families.Contains("ipv4")),
            ["meta", "l4proto", ..] or ["ip", "protocol", ..] =>
                Compare(words, 2, protocols => protocols.Contains("tcp") || protocols.Contains("6")),
            ["tcp" or "th", "dport", ..] => Compare(words, 2, ports => HasPort(ports, packet.Port)),
            ["ip", "saddr" or "daddr", ..] => Compare(words, 2, ranges => Covers(ranges, packet.Ranges)),
            ["udp" or "icmp" or "icmpv6" or "ip6", ..] => (false, 1),
            _ => (null, 1),
        };

    private static (bool? Holds, int Length) Compare(ReadOnlySpan<string> words, int at, Func<string[], bool?> test) =>
        words[at..] switch
        {
            ["!=", [not '@', ..] values, ..] => (!test(Values(values)), at + 2),
            [[not ('@' or '!' or '<' or '>'), ..] values, ..] => (test(Values(values)), at + 1),
            _ => (null, at),
        };

    private static string[] Values(string set) => [.. set.Split(',').Select(value => value.Trim('{', '}', ' ', '"'))];

    private static bool? Names(string[] names, IReadOnlyList<string> devices) =>
        devices.Count > 0 && devices.All(device => names.Any(name => Matches(name, device))) ? true
        : devices.Any(device => names.Any(name => Matches(name, device) || Matches(device, name))) ? null : false;

    private static bool Matches(string pattern, string name) =>
        pattern.EndsWith('*') ? name.StartsWith(pattern[..^1], StringComparison.Ordinal) : pattern == name;

    private static bool? HasPort(string[] ranges, int port) => port == 0 ? null : ranges.Any(range =>
        range.Split('-') is var ends && int.TryParse(ends[0], out var first) && int.TryParse(ends[^1], out var last)
        && first <= port && port <= last);

    private static bool? Covers(string[] texts, IReadOnlyList<AddressBlock> own)
    {
        var ranges = texts.Select(AddressBlock.Parse).OfType<AddressBlock>().ToList();
        if (own.Count == 0 || ranges.Count < texts.Length)
            return null;
        return own.All(each => ranges.Exists(range => range.Contains(each))) ? true
            : own.Any(each => ranges.Exists(range => range.Contains(each) || each.Contains(range))) ? null : false;
    }
}
