using Orchestrator.Model.History;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds what is wrong with one service, and whether its users still reach it.</summary>
internal sealed class ServiceCheck(ClusterState state, Service service, long nowMs)
{
    private const long SlowCrashMs = 900_000, MinHangMs = 600_000;
    private const int MinSkippedRuns = 2;

    private readonly AskedSlots _asked = AskedSlots.Of(state, service);

    private List<SlotCheck> Slots => field ??=
    [
        .. state.ReplicasOf(service.Id).Slots.Where(slot => _asked.Contains(slot.Key) && slot.Value.Newest is not null)
            .Select(slot => new SlotCheck(state, slot.Value, nowMs)),
    ];

    private int Serving => Slots.Count(slot => slot.Serves(service) || slot.Rests(service));

    // A global service has no slot on a node that is down.
    private Node? LostHome => service.Spec.Mode != ServiceMode.Global || _asked.Count > 0 ? null
        : state.Nodes.Values.FirstOrDefault(n => SlotCheck.IsLost(n) && AskedSlots.Suits(service, n, state.Cluster));

    private bool LacksPlatform => state.Nodes.Values.Any(node => NodeRules.Asks(service.Spec, node, state.Cluster))
        && !state.Nodes.Values.Any(node => NodeRules.Suits(service.Spec, node, state.Cluster));

    // A global service may still serve on nodes that its constraints forbid, for which it has no slots.
    private bool IsDown => !SlotCheck.IsBatch(service) && Serving == 0 && service.Rollout?.Skipped != true
        && (_asked.Count > 0 || ServiceCounts.Serving(state, service) == 0)
        && (Slots.Count(slot => slot.IsDone) < _asked.Count || LostHome is not null || IsReachedInVain);

    // Its requests wait, so a slow start is no problem yet.
    private bool IsInTime => service.Sleep?.Phase == SleepPhase.Waking;

    // Clients come to its port or route, although it has ended or no node suits it.
    private bool IsReachedInVain => service.Spec.Ports.Count + service.Spec.Http.Count > 0
        && (_asked.Count > 0 || service.Spec.Mode == ServiceMode.Global)
        && !JobProgress.IsAwaited(service, state.Services.Values.Where(other => other.Stack == service.Stack));

    public Finding? Find()
    {
        var isDown = IsDown;
        if (FindTrouble(isDown) is { } one)
            return Describe(one);
        if (isDown && (service.Sleep?.Phase == SleepPhase.Failed || Slots.Count(slot => slot.IsDone) == _asked.Count))
            return FindUnserved();
        if (FormerConstraints.FindModel(state, service) is not null)
            return new Finding
            {
                Subject = "service", Stack = service.Stack, About = service.Id, RemedyKind = RemedyKind.FindPlace,
                Problem = $"{service.Id}: {FormerConstraints.Describe(service.Spec)}",
                Remedy = "label a node for it, or change its constraints",
            };
        var text = FindSlowCrashes().FirstOrDefault() ?? FindFailedRun() ?? FindHangingRun();
        return text is null ? null : new Finding
        {
            Subject = "service", Stack = service.Stack, About = Subjects.JobOf(service.Id), Problem = text,
            Remedy = $"correct the cause, which `orc logs --all {service.Id}` shows", RemedyKind = RemedyKind.ReadLog,
        };
    }

    /// <summary>Corrects a condition that looks harmless although the service has a problem.</summary>
    public ServiceCondition Correct(ServiceCondition condition)
    {
        var trouble = FindTrouble(IsDown);
        if (Serving == 0 && trouble is { Kind: RemedyKind.FindPlace, Lost: null })
            return ServiceCondition.ConditionUnplaced;
        if (IsDown && (condition == ServiceCondition.ConditionRunning || Find() is { Outage: true }))
            return ServiceCondition.ConditionDown;
        return condition switch
        {
            ServiceCondition.ConditionRunning when Serving < _asked.Count => ServiceCondition.ConditionDegraded,
            ServiceCondition.ConditionStarting or ServiceCondition.ConditionUpdating
                when trouble is { IsStart: false } => ServiceCondition.ConditionDegraded,
            _ => condition,
        };
    }

    public Finding? FindUnserved()
    {
        if (!IsDown || IsInTime)
            return null;
        if (LostHome is { } home)
            return Describe(new SlotTrouble($"{home.Hostname} does not answer", $"start {home.Hostname} again")
            {
                Lost = home,
            });
        if (_asked.Count == 0 && LacksPlatform)
            return Describe(new SlotTrouble(
                "no node can run its image", "use an image for the platform of the workers, or add a worker for it")
            {
                Kind = RemedyKind.FindPlace,
            });
        if (_asked.Count == 0)
            return Describe(new SlotTrouble(
                "no active node meets its constraints", "label or activate a node for it, or change its constraints")
            {
                Kind = RemedyKind.FindPlace,
            });
        if (Slots.Count(slot => slot.IsDone) == _asked.Count)
            return Describe(new SlotTrouble(
                "its program has ended with exit code 0, and its restart policy does not start it again",
                $"run `orc rollout restart {service.Id}`, and set `restart: always`")
            {
                Kind = RemedyKind.Restart,
            });
        return Describe(Slots.Find(slot => !slot.IsDone)?.DescribeStart(service)
            ?? new SlotTrouble("it has no replica yet", $"`orc stack status {service.Stack}` says what it waits for"));
    }

    private SlotTrouble? FindTrouble(bool isDown) =>
        Slots.Select(slot => slot.FindTrouble(service, isDown)).OfType<SlotTrouble>()
            .FirstOrDefault(trouble => !trouble.IsStart || !IsInTime);

    private Finding Describe(SlotTrouble trouble) => new Finding
    {
        Subject = "service", Stack = service.Stack, About = Subjects.JobOf(service.Id),
        Outage = IsDown && !IsFirstStart(trouble),
        Problem = (IsFirstStart(trouble) ? $"{service.Id} is still starting" : Headline())
            + $"{(trouble.Restarts > 1 ? $" after {trouble.Restarts} restarts" : "")}: {trouble.Cause}",
        Remedy = trouble.Remedy, Cause = (trouble.Lost ?? trouble.Drained)?.Hostname ?? "",
        ReplicaId = trouble.ReplicaId,
        RemedyKind = trouble.Lost is null ? trouble.Kind : RemedyKind.CheckMachine,
    };

    // The first start of a service is no outage, because no client depends on the service yet.
    private bool IsFirstStart(SlotTrouble trouble) =>
        trouble.IsStart && IsDown && service.History.Count == 0 && service.IsUnderWay();

    private string Headline()
    {
        if (IsDown)
            return $"{service.Id} {(service.IsWaking() ? "cannot wake" : "is down")}";
        if (SlotCheck.IsBatch(service))
            return $"{service.Id} does not run";
        return Serving < _asked.Count ? $"{service.Id} serves with {Serving} of {_asked.Count} replicas"
            : $"{service.Id} has a replica in trouble";
    }

    // Such a replica runs most of the time. It counts as repaired when it has run twice as long as the last one.
    private IEnumerable<string> FindSlowCrashes() =>
        from slot in state.ReplicasOf(service.Id).Slots.Values
        let newest = slot.Newest
        where newest is { FailuresInRow: > 0 } && newest.IsLive()
        let last = slot.All.SkipLast(1).LastOrDefault()
        where last is { FailuresInRow: > 0, RunningMs: > 0 } && last.State() == ReplicaState.Failed
        let ranMs = newest.CreatedMs - last.RunningMs
        where ranMs is > SlotCheck.CrashMs and < SlowCrashMs
        where nowMs - Math.Max(newest.CreatedMs, newest.RunningMs) < 2 * ranMs
        select $"{service.Id}.{last.Slot} fails repeatedly, last after {ranMs / 1000} s: {SlotCheck.EndOf(last)}";

    private string? FindHangingRun()
    {
        if (service is not { Cron: { Message.Length: > 0, NextMs: > 0 } times, Spec.Job.Cron.Overlap: Overlap.Forbid })
            return null;
        var limitMs = Math.Max(MinHangMs, MinSkippedRuns * (times.NextMs - times.LastMs));
        return service.Runs.Select(state.Services.GetValueOrDefault)
            .FirstOrDefault(run => run?.Run.State == RunState.RunActive && nowMs - run.CreatedMs > limitMs) is { } old
            ? $"{service.Id} skips its runs, because {old.Name} does not end; `orc service rm {old.Id}` ends it" : null;
    }

    private string? FindFailedRun() =>
        service.Spec is not { Mode: ServiceMode.Replicated, Replicas: 0 } && service.Runs.Select(id =>
            state.Services.GetValueOrDefault(id)?.Run).LastOrDefault(run => run?.FinishedMs > 0)
            is { State: RunState.RunFailed, ScheduledMs: > 0 } failed
            ? $"the last scheduled run of {service.Id} has failed: {failed.Message}" : null;
}
