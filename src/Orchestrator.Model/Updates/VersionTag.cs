using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Updates;

/// <summary>A tag that names a version, such as "v1.2.3" or "17.2-alpine".</summary>
public sealed partial class VersionTag
{
    private const int Year = 1000;

    private static readonly Comparer<int[]> s_order = Comparer<int[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly string _text, _form;
    private readonly int[] _numbers;

    private VersionTag(string text, string form, int[] numbers) => (_text, _form, _numbers) = (text, form, numbers);

    /// <summary>Returns null for a pre-release, a date, a commit's id and any other word.</summary>
    public static VersionTag? Parse(string tag)
    {
        if (Version().Match(tag) is not { Success: true } match || Unstable().IsMatch(tag))
            return null;
        int[] numbers = [.. match.Groups[2].Value.Split('.').Select(n => int.Parse(n, CultureInfo.InvariantCulture))];
        // The numbers of "2024.10" would win against each ordinary version, so such tags have a form of their own.
        var form = FormattableString.Invariant(
            $"{match.Groups[1].Value} {numbers.Length} {numbers[0] >= Year} {match.Groups[3].Value}");
        return new VersionTag(tag, form, numbers);
    }

    /// <summary>Returns the newest patch, minor and major version of the same form, the lowest first.</summary>
    public IReadOnlyList<string> FindNewer(IEnumerable<VersionTag> tags)
    {
        var newer = tags.Where(tag => tag._form == _form && s_order.Compare(tag._numbers, _numbers) > 0);
        return
        [
            .. newer.GroupBy(tag => Math.Min(2, tag._numbers.AsSpan().CommonPrefixLength(_numbers)))
                .OrderByDescending(kind => kind.Key).Select(kind => kind.MaxBy(tag => tag._numbers, s_order)!._text),
        ];
    }

    [GeneratedRegex(@"^((?:[A-Za-z]+[-_])*v?)([0-9]{1,4}(?:\.[0-9]{1,4}){0,3})((?:[-_][A-Za-z0-9_.-]+)?)\z")]
    private static partial Regex Version();

    [GeneratedRegex(
        @"(^|[-_.])(alpha|beta|rc|pre|preview|dev|snapshot|nightly|canary|pr|sha|git)[0-9]*([-_.]|\z)"
        + @"|(^|[-_v])[0-9]{4}-[0-9]{2}",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Unstable();
}
