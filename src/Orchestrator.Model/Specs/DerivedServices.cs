using System.Text.RegularExpressions;

namespace Orchestrator.Model.Specs;

/// <summary>The services that a file does not name: steps of <c>pre_start</c>, further schedules of a job, and runs.
/// </summary>
public static partial class DerivedServices
{
    public static string NameOfSchedule(string job, int number) =>
        FormattableString.Invariant($"{job}-schedule-{number}");

    /// <summary>Returns whether the service is one of these, or is derived from one.</summary>
    public static bool BelongsTo(string service, IEnumerable<string> written) =>
        written.Contains(service) || written.Contains(Suffix().Replace(service, ""));

    [GeneratedRegex("(-(pre-start|schedule)-[0-9]+)?(@.*)?$")]
    private static partial Regex Suffix();
}
