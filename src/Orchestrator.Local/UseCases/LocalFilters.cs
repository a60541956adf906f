using System.Text.RegularExpressions;
using Orchestrator.Engine;

namespace Orchestrator.Local.UseCases;

/// <summary>Parses filters such as "name=web" and "label=a=b". An object must match every filter name that is given. If
/// a name has several values, one of them is enough.</summary>
internal sealed class LocalFilters
{
    private readonly ILookup<string, string> _filters;

    /// <exception cref="LocalRefusal">A filter is not among the accepted ones.</exception>
    public LocalFilters(IEnumerable<string> filters, params string[] accepted)
    {
        _filters = filters.Select(f => f.Split('=', 2)).ToLookup(f => f[0], Value);
        if (_filters.FirstOrDefault(f => !accepted.Contains(f.Key.TrimEnd('!'))) is { } unknown)
            throw LocalRefusal.Invalid(
                $"filter \"{unknown.Key}\" is unknown; accepted: {string.Join(", ", accepted)}")
                .Because(RefusalCause.UnknownFilter, unknown.Key);
        // Check the times now. Otherwise a malformed time would cause no error if there is no object to compare it
        // with.
        foreach (var time in _filters["until"])
            LocalTimes.ParseMs(time, TimeProvider.System);
    }

    public bool Has(string name) => _filters.Contains(name);

    /// <summary>Returns true if there is no filter of this name, or if the condition holds for one of its
    /// values.</summary>
    public bool Any(string name, Func<string, bool> holds) =>
        !_filters.Contains(name) || _filters[name].Any(holds);

    /// <summary>Checks "label=a", "label=a=b" and "label!=a". All of them must hold.</summary>
    public bool Labels(IDictionary<string, string> labels) =>
        _filters["label"].All(f => HasLabel(labels, f)) && _filters["label!"].All(f => !HasLabel(labels, f));

    /// <summary>Checks "until=24h": the object must be older than this duration or time.</summary>
    public bool Until(long createdMs, TimeProvider clock) =>
        Any("until", text => createdMs < LocalTimes.ParseMs(text, clock));

    /// <summary>Accepts a part of the name or a regular expression. Docker's tools may put a slash before it.</summary>
    public bool Name(string name) => Any("name", pattern =>
        name.Contains(pattern.TrimStart('/'), StringComparison.Ordinal) || Matches(name, pattern)
        || Matches("/" + name, pattern));

    private static bool Matches(string name, string pattern)
    {
        try
        {
            return Regex.IsMatch(name, pattern, RegexOptions.None, TimeSpan.FromMilliseconds(250));
        }
        catch (RegexParseException)
        {
            return false;
        }
    }

    private static string Value(string[] filter) => filter.ElementAtOrDefault(1)
        ?? throw LocalRefusal.Invalid($"filter \"{filter[0]}\": expected {filter[0]}=VALUE");

    private static bool HasLabel(IDictionary<string, string> labels, string filter)
    {
        var parts = filter.Split('=', 2);
        return labels.TryGetValue(parts[0], out var value) && (parts.Length == 1 || parts[1] == value);
    }
}
