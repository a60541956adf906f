using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Model.Updates;

/// <summary>A tag that names a version, such as "v1.2.3", "17.2-alpine" or "7.4.1-debian-12-r0".</summary>
public sealed partial class VersionTag
{
    private const int Year = 1000;

    private static readonly Comparer<int[]> s_order = Comparer<int[]>.Create((a, b) => a.AsSpan().SequenceCompareTo(b));

    private readonly string _text, _form;
    private readonly int[] _numbers;

    private VersionTag(string text, string form, int[] numbers) => (_text, _form, _numbers) = (text, form, numbers);

    /// <summary>True for a release candidate, an alpha and a beta, which are never offered as newer.</summary>
    public bool IsCandidate { get; private init; }

    /// <summary>Returns null for a snapshot, a date, a commit's id and any other word.</summary>
    public static VersionTag? Parse(string tag)
    {
        var release = Candidate().Replace(tag, "", 1);
        if (Version().Match(release) is not { Success: true } match || Unstable().IsMatch(release))
            return null;
        var (parts, suffix) = (match.Groups[2].Value.Split('.'), match.Groups[3].Value);
        var builds = Build().Matches(suffix).Select(build => build.Value);
        int[] numbers = [.. parts.Concat(builds).Select(part => int.Parse(part, CultureInfo.InvariantCulture))];
        var variant = Build().Replace(Commit().Replace(suffix, "@"), "#");
        // The numbers of "2024.10" would win against each ordinary version, so such tags have a form of their own.
        var form = FormattableString.Invariant(
            $"{match.Groups[1].Value} {parts.Length} {numbers[0] >= Year} {variant}");
        return new VersionTag(tag, form, numbers) { IsCandidate = release != tag };
    }

    /// <summary>Returns the newest patch, minor and major version of the same form, the lowest first.</summary>
    public IReadOnlyList<string> FindNewer(IEnumerable<VersionTag> tags) =>
    [
        .. tags.Where(IsFollowedBy).GroupBy(tag => Math.Min(2, tag._numbers.AsSpan().CommonPrefixLength(_numbers)))
            .OrderByDescending(kind => kind.Key).Select(kind => kind.MaxBy(tag => tag._numbers, s_order)!._text),
    ];

    private bool IsFollowedBy(VersionTag other) => other._form == _form && !other.IsCandidate
        && s_order.Compare(other._numbers, _numbers) is var order && (order > 0 || (order == 0 && IsCandidate));

    [GeneratedRegex(@"^((?:[A-Za-z]+[-_])*v?)([0-9]{1,4}(?:\.[0-9]{1,9}){0,3})((?:[-_][A-Za-z0-9_.-]+)?)\z")]
    private static partial Regex Version();

    // Another number in a suffix may name the release of the base system, as in "-debian-12".
    [GeneratedRegex(@"(?<=-(?:ls|r|build))[0-9]{1,9}(?=-|\z)|(?<=^-)[0-9]{1,4}\z")]
    private static partial Regex Build();

    [GeneratedRegex(@"(?<=-)(?=[0-9]*[a-f])[0-9a-f]{7,40}(?=-(?:ls|r|build)[0-9])")]
    private static partial Regex Commit();

    [GeneratedRegex(
        @"(?<=[0-9])[-_.](?:alpha|beta|rc)\.?[0-9]{0,9}(?=[-_]|\z)",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Candidate();

    [GeneratedRegex(
        @"(^|[-_.])(alpha|beta|rc|pre|preview|dev|snapshot|nightly|canary|pr|sha|git)[0-9]*([-_.]|\z)"
        + @"|(^|[-_v])[0-9]{4}-[0-9]{2}",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Unstable();
}
