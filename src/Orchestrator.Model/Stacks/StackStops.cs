using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Stops and starts stacks, or some of their services. The specs stay as they are, so a start needs no record
/// of the earlier numbers of replicas.</summary>
internal static class StackStops
{
    private const int MaxNameLength = 100;

    public static Refusal? Switch(Draft draft, SwitchStack change)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Invalid(LevelErrors.TooEarly("stopping a stack"));
        if (draft.Stack(change.Name) is null)
            return Refuse.NotFound($"stack {change.Name}: there is no such stack");
        var all = ServicesOf(draft, change.Name);
        if (change.Services.Except(all.Select(service => service.Name)).FirstOrDefault() is { } unknown)
            return Refuse.NotFound($"stack {change.Name} has no service {ShortText.Line(unknown, MaxNameLength)}");
        var named = all.FindAll(service => change.Services.Count == 0 || change.Services.Contains(service.Name));
        return change.Stopped ? Stop(draft, named, all, change) : Start(draft, named);
    }

    /// <summary>Returns whether the stack is stopped as a whole, and not only some of its services.</summary>
    public static bool IsStopped(Draft draft, string stack) => ServicesOf(draft, stack) is var all
        && all.Exists(service => service.Stopped)
        && all.TrueForAll(service => service.Stopped || service.Run is not null || IsDone(draft, service, all));

    private static List<Service> ServicesOf(Draft draft, string stack) =>
    [
        .. draft.Services.Where(service => service.Stack == stack && !service.Removing)
            .OrderBy(service => service.Id, StringComparer.Ordinal),
    ];

    private static Refusal? Start(Draft draft, List<Service> services)
    {
        foreach (var next in services.Where(service => service.Stopped).Select(service => service.Clone()))
        {
            ServiceChanges.EndStop(next, draft.NowMs);
            draft.Put(next);
        }
        return services.Where(service => service.Down)
            .Select(service => PublishedPorts.AnyConflict(draft, service.Stack, service.Spec))
            .FirstOrDefault(refusal => refusal is not null);
    }

    private static Refusal? Stop(Draft draft, List<Service> services, List<Service> stack, SwitchStack change)
    {
        var reason = change.Reason;
        if (services.Find(service => !service.Stopped && AwaitsDecision(service)) is { } mixed)
            return Refuse.Invalid(
                $"service {mixed.Id}: two versions run side by side; first run `orc rollout promote {mixed.Id}` or "
                + $"`orc rollback {mixed.Id}`");
        foreach (var service in services.Where(service => !service.Stopped && !IsDone(draft, service, stack)))
            if (service.Run is null)
                draft.Put(new Service(service) { Stopped = true, StopReason = reason });
            else
                Runs.Stop(draft, service.Id);
        // After the stop by a person, no commit may start a preview that the cluster had stopped before.
        foreach (var service in services.Where(service => reason.Length == 0 && service.StopReason.Length > 0))
            draft.Put(new Service(service) { StopReason = "" });
        // Jobs that are done go down, too, because their data may be deleted before the next start.
        foreach (var service in services.Where(service => change.Down && service is { Run: null, Down: false }))
            draft.Put(new Service(draft.Service(service.Id)!) { Stopped = true, Down = true });
        return null;
    }

    // A start would bring up only the new version, which nobody has promoted.
    private static bool AwaitsDecision(Service service) =>
        service is { History.Count: > 0, Rollout: { Promoted: false, RolledBack: 0 } } && service.IsUnderWay()
        && (service.Spec.Update?.Canary > 0 || service.HasNoTraffic());

    // A job that has done its work keeps its record, so that a start does not repeat it.
    private static bool IsDone(Draft draft, Service service, List<Service> stack)
    {
        var isAwaited = stack.SelectMany(other => other.Spec.DependsOn).Any(needed =>
            needed.Service == service.Name && needed.Condition == DependencyCondition.ServiceCompletedSuccessfully);
        var slots = draft.ReplicasOf(service.Id).Slots;
        return service.Run is null && (service.Spec.MayEnd() || isAwaited)
            && slots.Count >= Math.Max(1, service.Spec.Replicas) && slots.Values.All(slot =>
                slot.Newest is { } last && last.State() == ReplicaState.Complete
                && last.SpecRevision == service.SpecRevision && !RestartRule.After(last, service.Spec.Restart).Restart);
    }
}
