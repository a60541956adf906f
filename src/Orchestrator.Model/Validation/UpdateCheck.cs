using Orchestrator.Model.Jobs;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Validation;

/// <summary>Checks the settings of <c>x-orc-update</c>.</summary>
internal static class UpdateCheck
{
    public static IEnumerable<string> Errors(AutoUpdate? policy)
    {
        if (policy is null)
            yield break;
        if (policy.MinAgeMs is < 0 or > UpdateSpecs.AgeMsMax)
            yield return $"x-orc-update min_age is {Amount.Time(policy.MinAgeMs)}; it must be 0s to 365d";
        if (policy.EveryMs is not (0 or (>= UpdateSpecs.EveryMsMin and <= UpdateSpecs.EveryMsMax)))
            yield return $"x-orc-update every is {Amount.Time(policy.EveryMs)}; it must be 1m to 7d";
        if (policy.Window.Length > 0 && UpdateWindow.FindError(policy.Window) is { } error)
            yield return $"x-orc-update window {error}";
        if (policy is { TimeZone: not ("" or "UTC"), Zone: null })
            yield return $"x-orc-update time_zone '{policy.TimeZone}' is not known";
        if (policy.Zone is { } zone && !JobCheck.IsGood(zone))
            yield return "x-orc-update: the rules of its time zone make no sense";
    }
}
