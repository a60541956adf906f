using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Doctor;

/// <summary>Finds what is wrong with one slot of a service. The slot has at least one replica.</summary>
internal sealed class SlotCheck(ClusterState state, SlotReplicas slot, long nowMs)
{
    public const long CrashMs = 10_000;

    // Each ordinary start takes a while. It may take longer while other replicas serve.
    private const long StartMs = 60_000, BesideOthersMs = 300_000;

    private Replica Newest => slot.Newest!;

    /// <summary>True if the program has done its work, and its restart policy lets it rest.</summary>
    public bool IsDone => Newest is { Desired: DesiredState.DesiredRunning } && Newest.State() == ReplicaState.Complete
        && !RestartRule.IsFailure(Newest, Newest.Spec.Restart);

    // The restart policy does not decide this, because many servers have `restart: on-failure`.
    public static bool IsBatch(Service service) => service.Spec.Job is not null || service.Run is not null;

    public static bool IsLost(Node? node) => node is { Status: NodeStatus.NodeDown, Availability: Availability.Active };

    public static string EndOf(Replica ended) => ended switch
    {
        { Observed.NodeLackedMemory: true } => "out of memory, because its node had none left",
        { Observed.OomKilled: true, Spec.Limits.MemoryBytes: > 0 and var limit } =>
            $"out of memory at its limit of {Amount.Bytes(limit)}",
        _ => RestartRule.Reason(ended),
    };

    public bool Serves(Service service) => slot.All.Any(replica => ReplicaStatuses.Serves(state, service, replica));

    /// <summary>Clients of a port or a route miss a program between its runs.</summary>
    public bool Rests(Service service) => service.Spec.Ports.Count + service.Spec.Http.Count == 0
        && service.Rests(slot.All);

    public SlotTrouble? FindTrouble(Service service, bool isDown) =>
        !Rests(service) && FindCause(service, isDown) is { } trouble ? trouble with { ReplicaId = Newest.Id } : null;

    private SlotTrouble? FindCause(Service service, bool isDown) => Newest.WhyWaiting() switch
    {
        ReplicaReason.NoNode or ReplicaReason.NoAddress or ReplicaReason.NoPlatform =>
            PlacementTrouble.Of(state, service, slot),
        ReplicaReason.BackOff => DescribeCrash(service),
        ReplicaReason.NotRestarted when Newest.State() != ReplicaState.Complete => DescribeEnd(service),
        ReplicaReason.Dependency when nowMs - Newest.CreatedMs > StartMs => DescribeStart(service),
        ReplicaReason.PreviewBlocked => DescribeStart(service),
        // A replica that crashes in a loop runs for a moment between its pauses.
        _ when Newest is { FailuresInRow: > 1 } && Newest.IsLive()
            && (Newest.RunningMs == 0 || nowMs - Newest.RunningMs < CrashMs) => DescribeCrash(service),
        _ when HeldReplica.Explain(state, Newest, nowMs) is not null && !NodeOf(Newest).IsSilent() =>
            DescribeStart(service),
        _ => IsLate(service, isDown) ? DescribeStart(service) : null,
    };

    /// <summary>Describes a replica that has not failed, but does not serve.</summary>
    public SlotTrouble DescribeStart(Service service)
    {
        var why = $"`orc why {service.Id}.{Newest.Slot}` tells more";
        if (NodeOf(Newest) is { Status: NodeStatus.NodeDown } node && Newest.IsLive())
            return new SlotTrouble(
                HeldReplica.Explain(state, Newest, nowMs) ?? $"{node.Hostname} does not answer",
                $"start {node.Hostname} again")
            {
                Lost = IsLost(node) ? node : null,
            };
        if (Newest.IsLive() && SharedVolumes.FindHanging(state, Newest) is { } mount
            && HeldReplica.Explain(state, Newest, nowMs) is { } hang)
            return new SlotTrouble(hang, $"start the node of volume {mount.Volume} again");
        if (Newest.Observed is { State: ReplicaState.Running, NotReady: true, MissingPorts.Count: 0 })
            return new SlotTrouble(
                $"its readiness probe fails{(Newest.Observed.Message is { Length: > 0 } said ? $": {said}" : "")}",
                $"correct what the program lacks, or the probe in x-orc-probes; `orc logs {service.Id}` may say which")
            {
                Kind = RemedyKind.ReadLog,
            };
        if (Newest.WhyWaiting() == ReplicaReason.Dependency)
            return new SlotTrouble($"it {Newest.Message}", "wait for that service, or repair it if it fails")
            {
                IsStart = true,
            };
        return ReplicaText.Reason(Newest) is { Length: > 0 } reason ? new SlotTrouble(reason, why)
            : new SlotTrouble(
                $"its replica is still {ReplicaText.State(Newest)}",
                $"wait for its image and its health check, or correct them; `orc logs {service.Id}` shows its output")
            {
                IsStart = true,
            };
    }

    private Node? NodeOf(Replica replica) => state.Nodes.GetValueOrDefault(replica.NodeId);

    private bool IsLate(Service service, bool isDown)
    {
        if (!Newest.IsLive() || Serves(service) || IsBatch(service))
            return false;
        var wasReady = Newest.RunningMs > 0 && Newest.NotReadyMs > Newest.RunningMs;
        return wasReady ? nowMs - Newest.NotReadyMs > (isDown ? CrashMs : StartMs)
            : nowMs - Newest.CreatedMs > (isDown ? StartMs : BesideOthersMs) && (isDown || !Newest.IsServing());
    }

    private SlotTrouble DescribeCrash(Service service) =>
        slot.All.LastOrDefault(replica => !replica.IsLive() && replica.Observed is not null) is { } last
            ? Describe(EndOf(last), RemedyFor(last, service)) with { Restarts = Newest.FailuresInRow }
            : Describe("it ends again and again", ReadLog(service)) with { Restarts = Newest.FailuresInRow };

    private SlotTrouble DescribeEnd(Service service) =>
        Describe($"{EndOf(Newest)}; {Newest.Message}", RemedyFor(Newest, service));

    private static SlotTrouble Describe(string cause, (RemedyKind Kind, string Text) remedy) =>
        new SlotTrouble(cause, remedy.Text) { Kind = remedy.Kind };

    private static (RemedyKind, string) ReadLog(Service service) =>
        (RemedyKind.ReadLog, $"correct the cause, which `orc logs --all {service.Id}` shows");

    private static (RemedyKind, string) RemedyFor(Replica ended, Service service) => ended switch
    {
        { Observed: { OomKilled: true, NodeLackedMemory: false }, Spec.Limits.MemoryBytes: > 0 } =>
            (RemedyKind.RaiseMemory, "raise mem_limit or deploy.resources.limits.memory, and apply the file"),
        { Observed.OomKilled: true } => (RemedyKind.EditStack,
            "its machine lacks memory; set deploy.resources.reservations.memory, so that it gets a node with room"),
        { Observed.Health: Health.Unhealthy } => (RemedyKind.ReadLog,
            $"correct the program or its healthcheck; `orc ps {service.Stack} --all` shows the output of the check"),
        { Observed.State: ReplicaState.Complete } => (RemedyKind.EditStack,
            "keep the program in the foreground, or set `restart: on-failure` if it is meant to end"),
        { Observed.StartedMs: 0 } =>
            (RemedyKind.EditStack, "do what the cause says, or correct the setting that it names and apply the file"),
        _ => ReadLog(service),
    };
}
