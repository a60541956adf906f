using Orchestrator.Model.State;

namespace Orchestrator.Model.Sources;

/// <summary>Makes one problem of a bad commit and of its effects on services, so that it raises one alert.</summary>
public static class RunTroubles
{
    /// <param name="ofSources">The findings of <see cref="SourceFindings"/>.</param>
    /// <param name="ofServices">The findings about services and their rollouts.</param>
    public static IEnumerable<Finding> Merge(
        ClusterState state, IEnumerable<Finding> ofSources, IEnumerable<Finding> ofServices)
    {
        if (state.Sources.IsEmpty)
            return ofServices;
        var all = ofSources.Concat(ofServices.Select(finding => Attribute(state, finding)).OfType<Finding>()).ToList();
        var runs = all.FindAll(finding => finding is { Subject: SourceFindings.Subject, Part: "run" });
        return all.Except(runs).Concat(runs.GroupBy(finding => finding.Stack)
            .Select(same => new Finding(same.First()) { Outage = same.Any(finding => finding.Outage) }));
    }

    private static Finding? Attribute(ClusterState state, Finding finding)
    {
        if (finding.Cause.Length > 0 || !state.Services.TryGetValue(finding.About, out var service)
            || state.Sources.Values.FirstOrDefault(s => s.FindStack(service.Stack)?.Owned == true) is not { } source)
            return finding;
        var runs = source.Runs.Where(run => run.Stack == service.Stack && run.AppliedRevision > 0).ToList();
        if (finding.Subject == "rollout" && runs.Exists(run => ReportsRollback(run, service)))
            return null;
        if (runs is not [.., { State: GitRunState.Deploying or GitRunState.Failed, RolledBack: false } last]
            || service.SpecRevision != last.AppliedRevision)
            return finding;
        return new Finding(SourceFindings.OfRun(source, last, $"is in trouble: {finding.Problem}"))
        {
            Outage = finding.Outage,
        };
    }

    private static bool ReportsRollback(GitRun run, Service service) => service.Rollout?.StartedMs >= run.CreatedMs
        && (run.IsUnderWay() || (run.State == GitRunState.Failed && service.Rollout.StartedMs <= run.FinishedMs));
}
