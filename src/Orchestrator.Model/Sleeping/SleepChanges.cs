using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sleeping;

/// <summary>Changes the phases of services with <c>x-orc-sleep</c>.</summary>
internal static class SleepChanges
{
    public static Refusal? Set(Draft draft, SetSleep set)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("x-orc-sleep"));
        // A refusal would also undo the other operations of the change, which may wake another service.
        if (draft.Service(set.ServiceId) is not { Sleep: { } sleep } service)
            return null;
        if (set.Phase == SleepPhase.Waking)
            Wake(draft, service);
        else if (set.Revision == sleep.Revision && MayFollow(sleep.Phase, set.Phase))
            Enter(draft, service, set.Phase);
        return null;
    }

    /// <summary>Adapts the phases to the other operations of a change. A changed service wakes in the same change, so
    /// that its rollout cannot succeed without a replica.</summary>
    public static void Follow(ClusterState before, Draft draft)
    {
        if (draft.Level < FormatLevel.Fourth)
            return;
        foreach (var id in draft.ChangedSleepers.ToList())
            if (draft.Service(id) is { } service)
                Follow(draft, before.Services.GetValueOrDefault(id), service);
    }

    private static void Follow(Draft draft, Service? old, Service now)
    {
        if (now is not { Spec: { Sleep: not null, Replicas: > 0 }, Stopped: false, Removing: false, Run: null })
        {
            if (now.Sleep is not null)
                draft.Put(new Service(now) { Sleep = null });
        }
        else if (now.Sleep is null)
            Enter(draft, now, SleepPhase.Awake);
        else if (old is null || old.SpecRevision != now.SpecRevision || old.IsUnderWay() != now.IsUnderWay()
            || !old.Spec.Equals(now.Spec))
            Wake(draft, now);
    }

    private static bool MayFollow(SleepPhase phase, SleepPhase next) => (phase, next)
        is (SleepPhase.Awake, SleepPhase.Drowsy) or (SleepPhase.Drowsy, SleepPhase.Asleep)
        or (SleepPhase.Waking, SleepPhase.Failed) or (SleepPhase.Waking or SleepPhase.Failed, SleepPhase.Awake);

    private static void Wake(Draft draft, Service service)
    {
        foreach (var each in WithNeeds(draft, service))
            if (each.IsAsleep())
                Enter(draft, each, SleepPhase.Waking);
            else if (each.Sleep?.Phase == SleepPhase.Drowsy
                || (each.Sleep?.Phase == SleepPhase.Awake && each.Id == service.Id))
                Enter(draft, each, SleepPhase.Awake);
    }

    private static List<Service> WithNeeds(Draft draft, Service service)
    {
        var stack = draft.Services.Where(each => each.Stack == service.Stack && !each.Removing).ToList();
        var needed = new ServiceNeeds(stack.Select(each => each.Spec)).Of(service.Name);
        return stack.FindAll(each => needed.Contains(each.Name));
    }

    // A request gets its limit when it arrives, so the limit of a sleeping service must cover each possible stop.
    private static IEnumerable<ServiceSpec> FindStopping(Draft draft, Service service, SleepPhase phase) => phase switch
    {
        SleepPhase.Drowsy or SleepPhase.Asleep =>
            WithNeeds(draft, service).Where(each => each.Sleep is not null).Select(each => each.Spec),
        SleepPhase.Waking => WithNeeds(draft, service).SelectMany(each => draft.ReplicasOf(each.Id).All)
            .Where(replica => replica.IsLive() && replica.Desired != DesiredState.DesiredRunning)
            .Select(replica => replica.Spec),
        _ => [],
    };

    // The hooks of pre_stop have a grace period of their own.
    private static long StopMsOf(ServiceSpec spec) =>
        spec.DrainMs + StableIdentity.GraceMs(spec) * (spec.Container.PreStop.Count > 0 ? 2 : 1);

    private static void Enter(Draft draft, Service service, SleepPhase phase)
    {
        var sleep = new SleepState
        {
            Phase = phase, Revision = draft.Revision, SinceMs = draft.NowMs,
            StopMs = Math.Min(
                FindStopping(draft, service, phase).Select(StopMsOf).DefaultIfEmpty().Max(), SleepSpecs.TimeoutMsMax),
        };
        draft.Put(new Service(service) { Sleep = sleep });
        // If the reconciler stopped the replicas, its change could arrive after the service has woken again.
        if (phase == SleepPhase.Asleep)
            foreach (var replica in draft.ReplicasOf(service.Id).All.Where(replica => replica.IsLive()).ToList())
                draft.Stop(replica, Explanation.Sleeps.Message, Explanation.Sleeps.Reason);
    }
}
