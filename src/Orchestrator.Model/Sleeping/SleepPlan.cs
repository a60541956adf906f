using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Sleeping;

/// <summary>Decides which services sleep and wake now. It remembers nothing, so a new leader continues at once.
/// </summary>
public sealed class SleepPlan(ClusterState state, SleepFacts facts, long nowMs)
{
    /// <summary>A drowsy service is awake again if a node has not confirmed the phase within this time.</summary>
    public const long DrowsyMs = 10_000;

    /// <summary>A node that is down may only lack its connection to the servers, and still have clients. So it keeps
    /// services awake for their idle time, and at least for this time.</summary>
    public const long DownMs = 15_000, CutOffMs = 600_000;

    private const int OperationsMost = 1000;

    private readonly HashSet<string> _wanted = [.. facts.Reports.Values.SelectMany(r => r.Wanted), .. facts.Held];
    private readonly ILookup<string, Service> _services = state.Services.Values.ToLookup(service => service.Stack);
    private readonly Dictionary<string, StackSleepers> _stacks = [];

    /// <summary>Returns the operations for one change. Those that wake come first, because clients wait.</summary>
    public IReadOnlyList<Operation> Next() =>
    [
        .. (from service in state.Services.Values
            where service.Sleep is not null
            let phase = NextPhase(service)
            where phase is not null
            orderby phase != SleepPhase.Waking
            let set = new SetSleep { ServiceId = service.Id, Phase = phase.Value, Revision = service.Sleep.Revision }
            select new Operation { SetSleep = set }).Take(OperationsMost),
    ];

    /// <summary>Tells users why the service sleeps or stays awake. The text is empty if it cannot sleep.</summary>
    public string Explain(Service service) => service.Sleep?.Phase switch
    {
        null => "",
        SleepPhase.Asleep => $"{service.Id} sleeps; the next request wakes it, or `orc service wake {service.Id}`",
        SleepPhase.Waking => $"{service.Id} is waking, and its requests wait",
        SleepPhase.Failed => $"{service.Id} cannot wake, so its requests fail until a replica serves",
        SleepPhase.Drowsy => $"{service.Id} is falling asleep",
        _ when UseText.Find(state, facts, service) is { } use && FindObstacle(service) is null =>
            $"{service.Id} stays awake, because {use}",
        _ when FindGroupReason(service) is { } reason => $"{service.Id} stays awake, because {reason}",
        _ => $"{service.Id} is falling asleep",
    };

    private SleepPhase? NextPhase(Service service) => service.Sleep.Phase switch
    {
        SleepPhase.Awake when FindGroupReason(service) is null => SleepPhase.Drowsy,
        SleepPhase.Drowsy or SleepPhase.Asleep when IsNeeded(service) => SleepPhase.Waking,
        SleepPhase.Asleep when IsDataAway(service) => SleepPhase.Waking,
        SleepPhase.Drowsy when IsConfirmed(service) => SleepPhase.Asleep,
        SleepPhase.Drowsy when HasLasted(service, DrowsyMs) => SleepPhase.Waking,
        SleepPhase.Waking or SleepPhase.Failed when Serving(service) > 0 => SleepPhase.Awake,
        SleepPhase.Waking when HasLasted(service, service.Spec.Sleep.WaitMs() + service.Sleep.StopMs)
            || HasGivenUp(service) => SleepPhase.Failed,
        _ => null,
    };

    private bool IsNeeded(Service service) =>
        _wanted.Contains(service.Id) || StackOf(service).FindActiveClient(service) is not null;

    // Such a service cannot wake. The attempt tells alerts and monitors so, before a visitor finds it out.
    private bool IsDataAway(Service service) => !PreviewNames.IsPreview(service.Stack)
        && service.Spec.Container.Mounts.Any(mount => mount is { Source: not "", Ephemeral: false, ReadOnly: false })
        && state.ReplicasOf(service.Id).Slots.Where(slot => slot.Key <= service.Spec.Replicas).Any(slot =>
            state.Nodes.GetValueOrDefault(slot.Value.Newest?.NodeId ?? "")
                is { Status: NodeStatus.NodeDown } or { Availability: Availability.Drain });

    private bool IsConfirmed(Service service) => StackOf(service).GroupOf(service)
        .TrueForAll(each => each.IsAsleep() || (!IsNeeded(each) && FindUsingNode(each) is null));

    private string? FindGroupReason(Service service) => FindReason(service)
        ?? StackOf(service).GroupOf(service).Skip(1).Where(other => FindReason(other) is not null)
            .Select(other => $"it sleeps together with {other.Name}").FirstOrDefault();

    private string? FindReason(Service service) => FindObstacle(service) ?? FindUsingNode(service) switch
    {
        null => null,
        { Status: NodeStatus.NodeDown } node => $"{node.Hostname} is down, and may still have clients",
        var node => $"{node.Hostname} has not seen it idle for {Amount.Time(service.Spec.Sleep.IdleMs())}",
    };

    private string? FindObstacle(Service service)
    {
        if (service.IsUnderWay())
            return "its rollout is not complete";
        if (service.Sleep.Phase != SleepPhase.Awake || state.Unsettled.Contains(service.Id)
            || Serving(service) < service.Spec.Replicas)
            return "some of its replicas start, move or fail";
        if (facts.Held.Contains(service.Id))
            return "a command runs in it";
        return StackOf(service).FindEarlierClient(service) is { } client ? $"{client.Name} needs it" : null;
    }

    private Node? FindUsingNode(Service service) => state.Nodes.Values.FirstOrDefault(node => MayUse(node, service));

    private bool MayUse(Node node, Service service)
    {
        if (node.Status == NodeStatus.NodeDown)
            return nowMs - node.StatusSinceMs < Math.Max(service.Spec.Sleep.IdleMs(), node.CutOff ? CutOffMs : DownMs);
        return !facts.Reports.TryGetValue(node.Id, out var report)
            || !report.Idle.TryGetValue(service.Id, out var revision) || revision != service.Sleep.Revision;
    }

    private int Serving(Service service) => state.ReplicasOf(service.Id).All.Count(replica =>
        replica.IsServing() && replica.Desired == DesiredState.DesiredRunning
        && !service.HasNoTraffic(replica.SpecRevision)
        && state.Nodes.GetValueOrDefault(replica.NodeId) is { Status: not NodeStatus.NodeDown });

    // Other crashes may end before the timeout, for example when a database becomes ready.
    private bool HasGivenUp(Service service) => !service.IsUnderWay()
        && state.ReplicasOf(service.Id).Slots is { IsEmpty: false } slots
        && slots.Values.All(slot => slot.Newest!.IsGivenUp(service.Spec.Restart));

    private bool HasLasted(Service service, long ms) => nowMs - service.Sleep.SinceMs >= ms;

    private StackSleepers StackOf(Service service) => _stacks.GetValueOrDefault(service.Stack)
        ?? (_stacks[service.Stack] = new StackSleepers(state, [.. _services[service.Stack]]));
}
