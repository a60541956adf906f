using Orchestrator.Model.History;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds routes whose requests fail.</summary>
public static class RouteChecks
{
    /// <summary>The number of steps that count, so that routes with few requests are judged, too.</summary>
    public const int Steps = 20;
    private const int FailedStepsLeast = 2;
    private const double ShareMost = 0.1;
    private const long RecoveryMs = 120_000;

    public static bool IsUsedRoute(Usage usage) =>
        usage.Subject.StartsWith("route:", StringComparison.Ordinal) && usage.Values[(int)Metric.Requests] > 0;

    /// <summary>Returns whether the route's stack suffers from a lost machine. Errors of such a time tell nothing about
    /// the program, and the loss has its own alert.</summary>
    public static bool IsExplainedByLoss(ClusterState state, Usage usage, long nowMs) =>
        usage.Values[(int)Metric.Errors] > 0 && state.Services.Values
            .Where(service => service.Stack == Subjects.StackOf(usage.Subject))
            .Any(service => SuffersFromLoss(state, service, nowMs));

    private static bool SuffersFromLoss(ClusterState state, Service service, long nowMs) =>
        state.ReplicasOf(service.Id).All.Any(replica => state.Nodes.GetValueOrDefault(replica.NodeId) is { } node
            && !node.Answers() && nowMs - node.AwaySinceMs() < RecoveryMs)
        || new ServiceCheck(state, service, nowMs).FindUnserved() is { Cause.Length: > 0 };

    /// <summary>Returns the open alerts about routes that no request has disproved. A route without requests may still
    /// be broken.</summary>
    /// <param name="used">The steps in which routes had requests, oldest first.</param>
    public static IEnumerable<Finding> Unrepaired(ClusterState state, IEnumerable<Usage> used) =>
        from alert in state.Alerts.Alerts
        where alert is { EndedMs: 0, Finding.Subject: "route" }
        where state.Services.GetValueOrDefault(alert.Finding.About)
            is { Stopped: false, Spec: { Http.Count: > 0 } spec }
            && spec is not { Mode: ServiceMode.Replicated, Replicas: 0 }
        let last = used.LastOrDefault(step =>
            step.Subject.StartsWith($"route:{alert.Finding.About} ", StringComparison.Ordinal))?.Values
        where last is null || last[(int)Metric.Errors] / last[(int)Metric.Requests] >= ShareMost
        select alert.Finding;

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
