using Orchestrator.Model.History;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds routes whose requests fail.</summary>
public static class RouteChecks
{
    /// <summary>The number of steps that count, so that routes with few requests are judged, too.</summary>
    public const int Steps = 20;
    private const int FailedStepsLeast = 2;
    private const double ShareMost = 0.1;

    public static bool IsUsedRoute(Usage usage) =>
        usage.Subject.StartsWith("route:", StringComparison.Ordinal) && usage.Values[(int)Metric.Requests] > 0;

    /// <param name="used">The steps in which routes had requests, oldest first.</param>
    public static IEnumerable<Finding> Of(IEnumerable<Usage> used) =>
        from steps in used.GroupBy(usage => usage.Subject, usage => usage.Values)
        let shares = steps.TakeLast(FailedStepsLeast).Select(v => v[(int)Metric.Errors] / v[(int)Metric.Requests])
        where shares.Count(share => share >= ShareMost) == FailedStepsLeast
        let share = shares.Last()
        let names = steps.Key["route:".Length..].Split(' ', 2)
        select new Finding
        {
            Subject = "route", Stack = Subjects.StackOf(steps.Key), About = names[0], Outage = share >= 1,
            Problem =
                $"service {names[0]}: {Math.Round(100 * share)}% of the requests for {names[1]} get a status of 5xx",
            Remedy = $"correct the cause, which `orc logs {names[0]}` shows; `orc endpoint ls` lists its replicas",
        };
}
