using Orchestrator.Model.Doctor;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Tells what the loss or the drain of machines would do to one state. Only one call may run at a time.
/// </summary>
public sealed class Forecaster(ClusterState state, ForecastFacts facts)
{
    /// <summary>The end of the reason of a service that waits only in an unlucky order of moves.</summary>
    public const string OrderCondition = ", if smaller replicas move first";

    internal const string DownSubject = "down";

    private const string MembersSubject = "members";

    // Each replica that ends in turn costs a round of the reconciler.
    private const int MaxReplicasInTurn = 200;

    private readonly RunningSlots _before = new RunningSlots(ImaginedCluster.Begin(state, facts));

    private List<MemberGroup> Systems => field ??= [.. MemberGroup.In(state)];

    private List<Finding> PresentOutages => field ??=
    [
        .. WorkloadChecks.Outages(state, facts.NowMs).Where(outage => !PreviewNames.IsPreview(outage.Stack))
            .Select(outage => new Finding(outage) { Subject = DownSubject }),
    ];

    /// <summary>The machines fail at the same moment, and stay away.</summary>
    public Forecast Lose(MachineSet machines)
    {
        var quorum = QuorumForecast.FindConcern(state, machines, facts);
        var after = _before.Cluster.With(new Departure(IdsOf(machines.Nodes), IsDrain: false, quorum is null));
        after.Run();
        return Describe(machines, after, quorum is null ? [] : [quorum]);
    }

    /// <summary>The nodes are drained together. The speed of the stops decides which replica is placed
    /// first, and small ones can split up the room that a large one needs. So this is the worse of two orders.
    /// </summary>
    /// <param name="deadlineMs">The time after which the remaining replicas stop, if there is one.</param>
    public Forecast Drain(IReadOnlyList<Node> nodes, long? deadlineMs = null, bool leavesVolumes = false)
    {
        var departure = new Departure(IdsOf(nodes), IsDrain: true);
        var forecast = Drain(departure, nodes, deadlineMs, leavesVolumes);
        var leaving = nodes.SelectMany(node => state.ReplicasOn(node.Id).All.Values).Where(each => each.IsLive())
            .ToList();
        if (leaving.Count is > 1 and <= MaxReplicasInTurn && leaving.Exists(each => each.Spec.Reservations is not null))
            forecast = ChooseWorse(
                forecast, Drain(departure with { IsInTurn = true }, nodes, deadlineMs, leavesVolumes));
        forecast.Stops.Add(ForecastText.ListStops(forecast));
        return forecast;
    }

    private static Forecast ChooseWorse(Forecast atOnce, Forecast inTurn)
    {
        if (inTurn.Services.Sum(fate => fate.Remaining) >= atOnce.Services.Sum(fate => fate.Remaining))
            return atOnce;
        foreach (var (fate, other) in inTurn.Services.Zip(atOnce.Services))
            if (fate.Fate == Fate.Waits && fate.Remaining < other.Remaining)
                fate.Reason += OrderCondition;
        return inTurn;
    }

    private Forecast Drain(Departure departure, IReadOnlyList<Node> nodes, long? deadlineMs, bool leavesVolumes)
    {
        var after = _before.Cluster.With(departure);
        var refusals = after.Drain(nodes, deadlineMs, leavesVolumes);
        after.Run();
        var forecast = Describe(new MachineSet(nodes, []), after, []);
        forecast.Refusals.Add(refusals);
        return forecast;
    }

    private static SortedSet<string> IdsOf(IEnumerable<Node> nodes) =>
        new SortedSet<string>(nodes.Select(node => node.Id), StringComparer.Ordinal);

    private Forecast Describe(MachineSet machines, ImaginedCluster after, IEnumerable<Finding> concerns)
    {
        var forecast = new Forecast
        {
            Machines = { machines.Hostnames },
            Services = { new ServiceFates(_before, new RunningSlots(after)).List() },
            Concerns = { concerns, new MemoryForecast(_before.Cluster.State, after.State, facts).FindConcerns() },
        };
        forecast.Outages.Add(forecast.Services.Where(IsOutage).Select(fate => fate.Service));
        var waiting = forecast.Services.Where(fate => fate.Fate == Fate.Waits).ToDictionary(fate => fate.Service);
        foreach (var system in Systems)
            Judge(system, waiting, forecast);
        forecast.Concerns.Add(PresentOutages.Where(outage => !forecast.Outages.Contains(outage.About)));
        forecast.Survives = forecast.Outages.Count + forecast.Concerns.Count == 0;
        forecast.Summary = ForecastText.Summarize(forecast);
        // A lost image matters at once only if a successor needs it, and that service waits then.
        forecast.Concerns.Add(new LostImages(state, facts, after.Departure).FindConcerns());
        return forecast;
    }

    private bool IsOutage(ServiceFate fate) => fate is { Replicas: > 0, Remaining: 0 }
        && _before.Cluster.State.Services[fate.Service] is { Run: null } service
        && !PreviewNames.IsPreview(service.Stack);

    // A replicated system lives by its majority, whether its members are replicas or services.
    private void Judge(MemberGroup system, Dictionary<string, ServiceFate> waiting, Forecast forecast)
    {
        var ids = system.Members.Services.Select(spec => ServiceIds.Of(system.Stack, spec.Name)).ToList();
        var hit = ids.Select(waiting.GetValueOrDefault).OfType<ServiceFate>().Where(ForecastText.LosesReplicas)
            .ToList();
        if (hit.Count == 0 || PreviewNames.IsPreview(system.Stack))
            return;
        var remaining = ids.Sum(id => waiting.GetValueOrDefault(id)?.Remaining ?? _before.Of(id).Count);
        // Two members are a primary and its replica, and nothing tells which of them is lost.
        foreach (var fate in hit.Where(_ => remaining >= system.Members.Majority))
        {
            forecast.Outages.Remove(fate.Service);
            fate.Remedy = "a majority of the members of its replicated system runs on";
        }
        if (remaining > 0 && remaining < system.Needed)
            forecast.Concerns.Add(new Finding
            {
                Subject = MembersSubject, Stack = system.Stack, About = ids[0],
                Problem = $"only {remaining} of {system.Members.Count} members of {ids[0]} would run, which is no "
                    + "majority",
                Remedy = "give each member a machine of its own, and keep all of them running",
            });
    }
}
