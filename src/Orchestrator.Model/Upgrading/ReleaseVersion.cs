using System.Globalization;

namespace Orchestrator.Model.Upgrading;

/// <summary>Checks and orders the versions of releases, such as 0.10.0 and 1.0.0-rc.2.</summary>
public static class ReleaseVersion
{
    private const int LengthMost = 40;

    /// <summary>Orders valid versions from old to new. A version with a suffix precedes the one without it.</summary>
    public static IComparer<string> Order { get; } = Comparer<string>.Create(Compare);

    /// <summary>True if the text is a version. It is then safe as a part of an address or a path.</summary>
    public static bool IsValid(string text) =>
        text.Length <= LengthMost && text.Split('-', 2) is var halves
        && halves[0].Split('.').All(part => NumberOf(part) is not null)
        && (halves.Length == 1 || halves[1].Split('.', '-').All(p => p.Length > 0 && p.All(char.IsAsciiLetterOrDigit)));

    private static int Compare(string one, string other)
    {
        var (first, second) = (one.Split('-', 2), other.Split('-', 2));
        if (CompareParts(first[0], second[0]) is var order and not 0)
            return order;
        return first.Length == second.Length ? CompareParts(first[^1], second[^1]) : second.Length - first.Length;
    }

    private static int CompareParts(string one, string other)
    {
        var (first, second) = (one.Split('.'), other.Split('.'));
        return first.Zip(second, ComparePart).FirstOrDefault(order => order != 0, first.Length - second.Length);
    }

    private static int ComparePart(string one, string other) => (NumberOf(one), NumberOf(other)) switch
    {
        ({ } first, { } second) => first.CompareTo(second),
        (null, null) => string.CompareOrdinal(one, other),
        (null, _) => 1,
        _ => -1,
    };

    private static long? NumberOf(string part) => part.All(char.IsAsciiDigit)
        && long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
