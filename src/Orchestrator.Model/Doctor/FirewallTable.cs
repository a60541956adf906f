namespace Orchestrator.Model.Doctor;

/// <summary>A firewall table as text. A rule with an unknown condition never counts as a drop. If it may accept the
/// packet, a later drop is uncertain.</summary>
internal sealed class FirewallTable(string name)
{
    private const int DeepestJump = 16;

    private readonly Dictionary<(string Chain, FirewallPacket Packet), Outcome> _known = [];

    public string Name => name;

    public bool IsDormant { get; set; }

    /// <summary>The rules by chain. If the kernel itself sends packets to a chain, the first line has the hook and the
    /// policy, such as "type filter hook forward ...".</summary>
    public Dictionary<string, List<string>> Chains { get; } = new(StringComparer.Ordinal);

    public IEnumerable<string> ChainsAt(string hook) => Chains.Keys.Where(chain =>
        Chains[chain].Take(2).Any(line => line.StartsWith($"type filter hook {hook} ", StringComparison.Ordinal)));

    /// <returns>Null if the packet passes this chain of a hook.</returns>
    public FirewallDrop? FindDrop(string chain, FirewallPacket packet)
    {
        var outcome = Judge(chain, packet, depth: 0);
        var dropsRest = Chains[chain].Take(2).Any(line => line.Contains("policy drop", StringComparison.Ordinal));
        var rule = outcome.Drop ?? (dropsRest && !outcome.Ends ? "policy drop" : null);
        return rule is null ? null : new FirewallDrop
        {
            Table = name, Chain = chain, Rule = rule, Port = packet.Port,
            Uncertain = outcome.MayAccept || (outcome.MayReturn && !dropsRest),
            DockerUser = Chains.ContainsKey("DOCKER-USER"), Ufw = Chains.ContainsKey("ufw-before-forward"),
        };
    }

    private Outcome Judge(string chain, FirewallPacket packet, int depth)
    {
        if (_known.TryGetValue((chain, packet), out var known) || depth > DeepestJump)
            return known;
        return _known[(chain, packet)] = Follow(Chains.GetValueOrDefault(chain, []), packet, depth);
    }

    private Outcome Follow(List<string> rules, FirewallPacket packet, int depth)
    {
        var outcome = default(Outcome);
        foreach (var (rule, words) in rules.SelectMany(FirewallRule.Expand, (rule, words) => (rule, words)))
        {
            if (FirewallRule.Read(words, packet) is not (not false and var applies, var verdict))
                continue;
            var step = Obey(verdict, rule, packet, depth);
            var leaves = verdict[0] is "return" or "goto";
            outcome.MayAccept |= step.MayAccept;
            outcome.MayReturn |= leaves && (!step.Ends || step.MayReturn);
            // A chain that may return before its drop is like a drop with an unknown condition.
            if (applies == true && (leaves || step is { Ends: true, MayReturn: false }))
                return outcome with { Ends = step.Ends, Drop = step.Drop };
        }
        return outcome;
    }

    private Outcome Obey(string[] verdict, string rule, FirewallPacket packet, int depth) => verdict switch
    {
        ["accept" or "queue", ..] => new Outcome { Ends = true, MayAccept = true },
        ["drop" or "reject", ..] => new Outcome { Ends = true, Drop = rule },
        ["jump" or "goto", var target, ..] => Judge(target, packet, depth + 1),
        _ => default,
    };

    /// <param name="Ends">True if a rule that surely applies accepts or drops the packet.</param>
    /// <param name="Drop">That rule, if it drops the packet.</param>
    /// <param name="MayAccept">True if a rule on the way may accept the packet.</param>
    /// <param name="MayReturn">True if a rule on the way may leave the chain without a verdict.</param>
    private record struct Outcome(bool Ends, string? Drop, bool MayAccept, bool MayReturn);
}
