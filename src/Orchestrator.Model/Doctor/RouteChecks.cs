using Orchestrator.Model.Endpoints;
using Orchestrator.Model.History;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds routes whose requests fail.</summary>
public static class RouteChecks
{
    /// <summary>The number of steps that count, so that routes with few requests are judged, too.</summary>
    public const int Steps = 20;
    private const int FailedStepsLeast = 2, PortsShown = 5;
    private const int MinErrorsOfWarning = 5, MinErrorsOfOutage = 20, StepSeconds = 15;
    private const double ShareMost = 0.1;
    private const long RecoveryMs = 120_000, OpeningMs = 20_000;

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

    /// <summary>Finds the routes whose replicas all listen on other ports. They may have no requests that would tell.
    /// </summary>
    public static IEnumerable<Finding> OfClosedPorts(ClusterState state, long nowMs) =>
        from service in state.Services.Values
        where service is { Removing: false, Spec.Http.Count: > 0, Rollout.State: RolloutState.RolloutComplete }
        let serving = state.ReplicasOf(service.Id).All.Where(replica => replica.IsServing()).ToList()
        where serving.Count > 0 && serving.TrueForAll(replica => nowMs - replica.Observed.StartedMs > OpeningMs
            && replica.Observed.OpenPorts.Count is > 0 and < PortReports.MaxPorts)
        let open = serving.SelectMany(replica => replica.Observed.OpenPorts).Distinct().Order().ToList()
        from route in service.Spec.Http.Where(route => route.Port > 0).ExceptBy(open, route => route.Port)
        select new Finding
        {
            Subject = "route", Stack = service.Stack, About = service.Id, Part = $"port {route.Port}",
            Problem = $"service {service.Id}: {HttpRoutes.Name(route)} leads to port {route.Port}, but the replicas "
                + $"listen on {string.Join(", ", open.Take(PortsShown))}",
            Remedy = "correct `port` in x-orc-http, or let the program listen on all addresses",
            RemedyKind = RemedyKind.EditStack,
        };

    /// <param name="used">The steps in which routes had requests, oldest first.</param>
    public static IEnumerable<Finding> Of(IEnumerable<Usage> used) =>
        from steps in used.GroupBy(usage => usage.Subject, usage => usage.Values)
        let shares = steps.TakeLast(FailedStepsLeast).Select(v => v[(int)Metric.Errors] / v[(int)Metric.Requests])
        where shares.Count(share => share >= ShareMost) == FailedStepsLeast
        let errors = Math.Round(steps.Sum(values => values[(int)Metric.Errors]) * StepSeconds)
        where errors >= MinErrorsOfWarning
        let share = shares.Last()
        let names = steps.Key["route:".Length..].Split(' ', 2)
        select new Finding
        {
            Subject = "route", Stack = Subjects.StackOf(steps.Key), About = names[0],
            Outage = share >= 1 && errors >= MinErrorsOfOutage,
            Problem =
                $"service {names[0]}: {Math.Round(100 * share)}% of the requests for {names[1]} get a status of 5xx",
            Remedy = $"correct the cause, which `orc logs {names[0]}` shows; `orc endpoint ls` lists its replicas",
        };
}
