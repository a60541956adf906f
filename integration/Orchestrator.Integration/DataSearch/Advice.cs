using System.Text.RegularExpressions;

namespace Orchestrator.Integration.DataSearch;

/// <summary>A command that a message names, and that can end the wait of a service.</summary>
/// <param name="Words">The arguments of orc.</param>
internal sealed partial record Advice(IReadOnlyList<string> Words)
{
    public string Verb => Words[1];

    /// <summary>True if the command continues without any of the copies in the cluster.</summary>
    public bool GivesUp => Verb == "rm" || (Verb == "restore" && !Words.Contains("--at"));

    public static IReadOnlyList<Advice> In(string message) =>
        [.. Command().Matches(message).Select(match => new Advice(match.Groups[1].Value.Split(' ')))];

    /// <summary>Returns the arguments as an operator would type them.</summary>
    public string[] Complete(string file, string node)
    {
        var words = Words.Select(word => word switch { "FILE" => file, "NODE" => node, _ => word }).ToList();
        if (Verb == "restore" && GivesUp && !words.Contains(file))
            words.Add(file);
        var flag = Verb switch { "keep" or "failover" => "--yes", "restore" or "move" => "--stop", _ => "--force" };
        return words.Contains(flag) ? [.. words] : [.. words, flag];
    }

    [GeneratedRegex("`orc (volume (?:keep|failover|move|restore|rm) [^`]+)`")]
    private static partial Regex Command();
}
