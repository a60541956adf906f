using System.Globalization;
using Orchestrator.Model.PreviewCopies;

namespace Orchestrator.Model.Previews;

/// <summary>The limits for the number of previews and for their lives.</summary>
public static class PreviewLimits
{
    public const long DayMs = 86_400_000, UsualLifeMs = 7 * DayMs, LifeLeastMs = 1000, LifeMostMs = 30 * DayMs;
    public const string LifeAccepted = "1s to 30d";
    public const int UsualCount = 20, CountMost = 1000;

    private const string CountPermit = "previews:";

    /// <summary>Returns the reason why the stack of the policy can have no further preview, or null.</summary>
    public static string? WhyFull(IEnumerable<Stack> stacks, StackPolicy policy) =>
        stacks.Count(stack => stack.Preview?.Parent == policy.Stack && !stack.IsRehearsal()) < CountOf(policy) ? null
            : $"stack {policy.Stack} may have {CountOf(policy)} previews; remove one with `orc preview rm`, or let the "
                + $"cluster's owner run `orc stack allow {policy.Stack} {CountPermit}NUMBER`";

    public static long LifeOf(PreviewSettings? settings, PreviewOptions? options) =>
        new[] { options?.LivesMs ?? 0, settings?.LivesMs ?? 0 }.FirstOrDefault(ms => ms != 0, UsualLifeMs);

    private static int CountOf(StackPolicy policy) => policy.Permits
        .Where(permit => permit.StartsWith(CountPermit, StringComparison.Ordinal))
        .Select(permit => int.TryParse(permit[CountPermit.Length..], CultureInfo.InvariantCulture, out var count)
            ? Math.Clamp(count, 0, CountMost) : 0)
        .DefaultIfEmpty(UsualCount).Max();
}
