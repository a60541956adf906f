using System.Text.RegularExpressions;

namespace Orchestrator.Compose.Traefik;

/// <summary>Turns a rule of Traefik 2 or 3 into a list of alternatives, each with a host and a path.</summary>
internal sealed partial class RuleParser(Label rule)
{
    private const int DepthMax = 16, TermsMax = 100;

    private readonly Queue<string> _tokens = new(Token().Matches(rule.Value).Select(match => match.Value));

    public List<RuleTerm> Parse()
    {
        var terms = ParseOr(0);
        return _tokens.Count == 0 ? [.. terms.Distinct()] : throw Unexpected();
    }

    private List<RuleTerm> ParseOr(int depth)
    {
        var terms = ParseAnd(depth);
        while (Skip("||"))
            terms = Limit(terms.Concat(ParseAnd(depth)));
        return terms;
    }

    private List<RuleTerm> ParseAnd(int depth)
    {
        var terms = ParseSingle(depth);
        while (Skip("&&"))
        {
            var others = ParseSingle(depth);
            terms = Limit(terms.SelectMany(_ => others, Join));
        }
        return terms;
    }

    private List<RuleTerm> ParseSingle(int depth)
    {
        var terms = depth < DepthMax && Skip("(") ? ParseOr(depth + 1) : ParseMatcher();
        return Skip(")") ? terms : throw Unexpected();
    }

    private List<RuleTerm> ParseMatcher()
    {
        var name = Next(token => char.IsAsciiLetter(token[0]));
        Next(token => token == "(");
        var terms = new List<RuleTerm>();
        do
            terms.Add(Translate(name, Next(token => token is ['`', .., '`'] or ['"', .., '"'])[1..^1]));
        while (Skip(","));
        return Limit(terms);
    }

    private RuleTerm Translate(string matcher, string value) => matcher.ToLowerInvariant() switch
    {
        "host" => new(Host: value.ToLowerInvariant()),
        "hostregexp" when AnyHost().IsMatch(value) => new(),
        "pathprefix" when value == "/" => new(),
        "pathprefix" when IsPlainPath(value) => new(Path: value),
        "path" when IsPlainPath(value) => new(Path: value, IsExact: true),
        "hostregexp" or "pathprefix" or "path" => throw rule.Refuse($"the rule {matcher}(`{value}`) is not supported"),
        _ => throw rule.Refuse($"the rule {matcher} is not supported; only Host, Path and PathPrefix are"),
    };

    // Traefik 2 has patterns in braces.
    private static bool IsPlainPath(string path) => path.StartsWith('/') && !path.Contains('{');

    private RuleTerm Join(RuleTerm left, RuleTerm right) =>
        (left.Host is null || right.Host is null) && (left.Path is null || right.Path is null)
            ? new(left.Host ?? right.Host, left.Path ?? right.Path, left.IsExact || right.IsExact)
            : throw rule.Refuse("a rule that joins two hosts or two paths by && is not supported");

    private List<RuleTerm> Limit(IEnumerable<RuleTerm> terms) =>
        terms.Take(TermsMax + 1).ToList() is { Count: <= TermsMax } all ? all
            : throw rule.Refuse($"the rule has more than {TermsMax} alternatives");

    private bool Skip(string token) => _tokens.TryPeek(out var next) && next == token && _tokens.TryDequeue(out _);

    private string Next(Func<string, bool> fits) =>
        _tokens.TryPeek(out var next) && fits(next) ? _tokens.Dequeue() : throw Unexpected();

    private LabelException Unexpected() => rule.Refuse(
        _tokens.TryPeek(out var token) ? $"\"{token}\" in the rule is not supported" : "the rule is incomplete");

    [GeneratedRegex(@"`[^`]*`|""[^""\\]*""|&&|\|\||\w+|\S")]
    private static partial Regex Token();

    [GeneratedRegex(@"^(\^?\.[+*]\$?|\{\w+:\.[+*]\})\z")]
    private static partial Regex AnyHost();
}
