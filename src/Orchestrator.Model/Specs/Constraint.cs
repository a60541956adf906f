using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Specs;

/// <summary>A rule that a node must fulfil, such as <c>node.labels.disk==ssd</c>. Values are compared without regard to
/// case. A missing label is treated as empty.</summary>
public sealed class Constraint
{
    public const string Accepted = NodeField.Accepted + "; then ==, !=, in, not-in, >, < or =~; then a value: for in and not-in several with commas, "
        + "for > and < a number, for =~ a regular expression of up to 200 characters without {n}, backreferences and lookarounds";

    // A longer operator comes before one with which it begins, because the first match is used.
    private static readonly string[] s_operators = ["==", "!=", "=~", "not-in", "in", ">", "<"];

    private static readonly SearchValues<char> s_endOfField = SearchValues.Create(" \t=!<>~");

    // Parsed constraints are kept in memory, because they are checked whenever a replica changes. Parsing them each
    // time would take most of that work.
    private const int RememberedMax = 10_000, ExpressionLengthMax = 200;
    private static readonly ConcurrentDictionary<string, Constraint?> s_parsed = new(StringComparer.Ordinal);

    private readonly string _operator, _value;
    private readonly Func<string, bool> _allows;

    private Constraint(string field, string @operator, string value, Func<string, bool> allows) =>
        (Field, _operator, _value, _allows) = (field, @operator, value, allows);

    public string Field { get; }

    /// <summary>Parses a constraint. Returns null if the text has another format than <see cref="Accepted"/>.</summary>
    public static Constraint? Parse(string text)
    {
        if (s_parsed.TryGetValue(text, out var known))
            return known;
        if (s_parsed.Count >= RememberedMax)
            s_parsed.Clear();
        return s_parsed[text] = Read(text);
    }

    public bool Allows(Node node, Cluster? cluster) => _allows(NodeField.Of(node, Field, cluster))
        || (Field == NodeField.Role && _allows("server") && HasServer(node, cluster));

    public override string ToString() => char.IsLetter(_operator[0]) ? $"{Field} {_operator} {_value}" : $"{Field}{_operator}{_value}";

    // A server and the agent on its machine have different ids. The node stays an agent too, so no replica loses it.
    private static bool HasServer(Node node, Cluster? cluster) =>
        cluster?.Servers.Any(server => server.Hostname == node.Hostname) == true;

    private static Constraint? Read(string text)
    {
        var end = text.AsSpan().Trim().IndexOfAny(s_endOfField);
        if (end < 0)
            return null;
        var field = text.Trim()[..end];
        var rest = text.Trim()[end..].TrimStart();
        var found = Array.Find(s_operators, o => rest.StartsWith(o, StringComparison.Ordinal));
        var value = rest[(found?.Length ?? 0)..];
        if (found is null || !NodeField.IsKnown(field) || (char.IsLetter(found[0]) && value.Length > 0 && !char.IsWhiteSpace(value[0]) && value[0] != '('))
            return null;
        value = value.Trim();
        return value.Length > 0 && Rule(field, found, value) is { } allows ? new(field, found, value, allows) : null;
    }

    private static Func<string, bool>? Rule(string field, string @operator, string value) => @operator switch
    {
        "==" => Equal(field, value),
        "!=" => Equal(field, value) is { } equal ? actual => !equal(actual) : null,
        "in" => OneOf(field, value),
        "not-in" => OneOf(field, value) is { } oneOf ? actual => !oneOf(actual) : null,
        ">" => Number(value) is { } least ? actual => Number(actual) > least : null,
        "<" => Number(value) is { } most ? actual => Number(actual) < most : null,
        _ => Matches(value),
    };

    private static Func<string, bool>? Equal(string field, string value)
    {
        if (field == NodeField.Ip && value.Contains('/', StringComparison.Ordinal))
            return AddressBlock.Parse(value) is { } block ? block.Contains : null;
        var wanted = Wanted(field, value);
        return actual => string.Equals(actual, wanted, StringComparison.OrdinalIgnoreCase);
    }

    private static Func<string, bool>? OneOf(string field, string list)
    {
        var inner = list is ['(', .., ')'] ? list[1..^1] : list;
        var rules = inner.Split(',', StringSplitOptions.TrimEntries).Select(v => v.Length > 0 ? Equal(field, v) : null).ToList();
        return rules.Contains(null) ? null : actual => rules.Exists(rule => rule!(actual));
    }

    private static decimal? Number(string text) =>
        decimal.TryParse(text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number) ? number : null;

    // Compiles a regular expression of a user, so that it cannot take much time or memory. Without backtracking, the
    // time of a match grows only with the length of the text. Repetitions such as {1000} are refused, because they
    // could make the compiled expression very large.
    private static Func<string, bool>? Matches(string expression)
    {
        if (expression.Length > ExpressionLengthMax || expression.Contains('{', StringComparison.Ordinal))
            return null;
        try
        {
            var regex = new Regex(expression, RegexOptions.NonBacktracking | RegexOptions.IgnoreCase | RegexOptions.CultureInvariant);
            return regex.IsMatch;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    // Compose files for Docker Swarm use the roles manager and worker, so these are translated.
    private static string Wanted(string field, string value) => (field, value.ToUpperInvariant()) switch
    {
        (NodeField.Role, "MANAGER") => "server",
        (NodeField.Role, "WORKER") => "agent",
        (NodeField.Architecture, _) => Platform.Architecture(value),
        _ => value,
    };
}
