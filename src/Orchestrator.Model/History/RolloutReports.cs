using Orchestrator.Model.Isolating;
using Orchestrator.Model.Services;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Model.History;

/// <summary>Compares the present version of a service with earlier ones, for a user who must choose between them.
/// </summary>
public static class RolloutReports
{
    public const int RequestsLeast = 50;

    private const int ErrorsLeast = 5;

    // Chance alone makes a difference of so many standard errors in about one of a thousand comparisons.
    private const double Deviations = 3;
    private const double ErrorFactor = 1.2, SlowFactor = 2, SlowSeconds = 0.005;

    public static RolloutReport Of(ClusterState state, Service service, VersionRequests requests)
    {
        var usual = service.LastWorking() ?? service.History.LastOrDefault();
        var report = new RolloutReport
        {
            SpecRevision = service.SpecRevision, Present = TrafficOf(service.Version, service.SpecRevision),
            RequestsLeast = RequestsLeast, SinceMs = requests.SinceMs(service),
            Earlier = { service.History.Reverse().Select(old => Describe(state, service, old, usual)) },
        };
        var left = service.History.LastOrDefault(version => version.Version == service.Rollout?.RolledBack);
        if (!service.IsUnderWay() || (left ?? usual) is not { } replaced)
            return report;
        report.Old = TrafficOf(replaced.Version, replaced.SpecRevision);
        report.Changes.Add(ServiceFields.Differences(
            ReturnedSpecs.KeepReplicas(service.Spec, replaced.Spec, state.FormatLevel), service.Spec));
        report.Verdict = service switch
        {
            { Spec.Http.Count: 0 } => TrafficVerdict.NoRoute,
            _ when service.HasNoTraffic() => TrafficVerdict.NoTraffic,
            _ => Judge(report.Present, report.Old),
        };
        return report;

        VersionTraffic TrafficOf(int version, ulong specRevision)
        {
            var replicas = state.ReplicasOf(service.Id).All.Where(one => one.SpecRevision == specRevision).ToList();
            return new VersionTraffic(requests.Of(service, specRevision))
            {
                Version = version, Ready = replicas.Count(replica => ReplicaStatuses.IsReady(state, replica)),
                Serving = replicas.Count(replica => ReplicaStatuses.Serves(state, service, replica)),
            };
        }
    }

    /// <summary>Few requests can prove that a version fails, but not that it works.</summary>
    public static TrafficVerdict Judge(VersionTraffic present, VersionTraffic old)
    {
        if (HasMoreErrors(present, old))
            return TrafficVerdict.MoreErrors;
        if (Math.Min(present.Requests, old.Requests) < RequestsLeast)
            return TrafficVerdict.TooFew;
        return present.Latency > Math.Max(old.Latency * SlowFactor, old.Latency + SlowSeconds)
            ? TrafficVerdict.Slower : TrafficVerdict.Alike;
    }

    private static bool HasMoreErrors(VersionTraffic present, VersionTraffic old)
    {
        if (present.Errors < ErrorsLeast || old.Requests == 0)
            return false;
        var (share, oldShare) = ((double)present.Errors / present.Requests, (double)old.Errors / old.Requests);
        var common = (double)(present.Errors + old.Errors) / (present.Requests + old.Requests);
        var noise = Math.Sqrt(common * (1 - common) * (1.0 / present.Requests + 1.0 / old.Requests));
        return share > oldShare * ErrorFactor && share - oldShare > Deviations * noise;
    }

    private static EarlierVersion Describe(
        ClusterState state, Service service, ServiceVersion old, ServiceVersion? usual) => new EarlierVersion
        {
            Version = old.Version, Image = old.Spec.Container.Image, ReplacedMs = old.ReplacedMs,
            Good = old.HasWorked(), Usual = old.Version == usual?.Version,
            Changes =
            {
                ServiceFields.Differences(service.Spec, state.Accounts.DemandsOn(service.Stack)
                    .Raise(ReturnedSpecs.Of(service.Spec, old.Spec, state.FormatLevel))),
            },
        };
}
