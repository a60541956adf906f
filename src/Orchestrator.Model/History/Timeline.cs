using System.Collections.Immutable;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.History;

/// <summary>Finds the events between two states.</summary>
public sealed class Timeline(ClusterState before, ClusterState after, long nowMs)
{
    private const int EventsMost = 500, DetailsMost = 30, TextMost = 400;

    private readonly List<(Replica? Old, Replica Now)> _replicas = [.. Changed(before.Replicas, after.Replicas)];

    public IEnumerable<Replica> Failures => _replicas
        .Where(r => r.Now.State() is ReplicaState.Failed or ReplicaState.Rejected && r.Old?.State() != r.Now.State())
        .Select(r => r.Now);

    public IEnumerable<ClusterEvent> Events => Applies().Concat(Edits()).Concat(Nodes()).Concat(Alerts())
        .Concat(Changed(before.Services, after.Services).SelectMany(s => Of(s.Old, s.Now)))
        .Concat(Failures.Select(r => Of(r, EventKind.Crash, $"failed on {HostOf(r)}: {ReplicaText.Reason(r)}")))
        .Concat(Ends()).Concat(LeftFiles()).Concat(Moves()).Take(EventsMost);

    // An exit with 0 is a crash if the service has clients or restarts its program, because it was meant to run on.
    private IEnumerable<ClusterEvent> Ends() =>
        from replica in _replicas
        where replica.Now is { Desired: DesiredState.DesiredRunning, Observed.State: ReplicaState.Complete }
            && replica.Old?.State() != ReplicaState.Complete
        let service = after.Services.GetValueOrDefault(replica.Now.ServiceId)
        where service is { Run: null } && (service.Spec.HasClients()
            || !(replica.Now.IsDone(service.Spec) || service.Rests([replica.Now])))
        select Of(replica.Now, EventKind.Crash, $"ended on {HostOf(replica.Now)}: exit code 0");

    private IEnumerable<ClusterEvent> Applies() =>
        (from history in Changed(before.Histories, after.Histories)
         from apply in EarlierApplies.Describe(history.Now.Applies)
         where apply.Revision > before.Revision && apply.User != StackHistories.RunningUser
         let text = Describe(apply)
         select new ClusterEvent(Create(EventKind.Apply, apply.Stack, text, apply.Changes))
         {
             Apply = apply.Number, AtMs = apply.AtMs, Origin = apply.Origin,
         })
        .Concat(before.Stacks.Keys.Except(after.Stacks.Keys)
            .Select(stack => Create(EventKind.Apply, stack, $"stack {stack} was removed")));

    private string Describe(StackApply apply) => apply.Failure is { } failure
        ? $"{DescribeFailed(apply.Stack, failure)}stack {apply.Stack} was rolled back, because "
            + Hide(apply.Stack, failure.Reason)
        : $"{apply.User} {(apply.Rollback ? "rolled back" : "applied")} stack {apply.Stack}"
            + (apply.Origin is { } origin ? $" from {GitRuns.Describe(origin.Commit)}: {origin.Commit.Subject}" : "");

    private string DescribeFailed(string stack, ReleaseFailure failure) =>
        after.Histories[stack].Applies.FirstOrDefault(apply => apply.Revision == failure.Revision) is { } failed
            ? $"apply {failed.Number} of {failed.User} has failed; " : "";

    private IEnumerable<ClusterEvent> Edits() =>
        from stack in Changed(before.Stacks, after.Stacks).Select(each => each.Now)
        from edit in StackEdits.OfPeople(stack, before.Revision)
        select Create(EventKind.Rollout, stack.Name, $"stack {stack.Name}: {edit.User} {edit.Action}");

    private IEnumerable<ClusterEvent> Nodes() =>
        from node in Changed(before.Nodes, after.Nodes)
        let text = node.Old is null ? "has joined"
            : node.Old.Status != node.Now.Status ? (node.Now.Status == NodeStatus.NodeReady ? "is back" : "is down")
            : node.Old.Condition?.Kind != node.Now.Condition?.Kind
                ? (node.Now.IsFit() ? "is fit again" : $"is {node.Now.DescribeCondition()}")
            : node.Old.Availability == node.Now.Availability ? null
            : node.Now.Availability == Availability.Drain ? "is being drained" : "is active again"
        where text is not null
        select Create(EventKind.Node, "", $"node {node.Now.Hostname} {text}");

    private IEnumerable<ClusterEvent> LeftFiles() =>
        from volume in Changed(before.Volumes, after.Volumes)
        from copy in volume.Now.Copies
        where copy.Superseded && volume.Old?.On(copy.NodeId) is { Superseded: false }
        select Create(EventKind.Node, volume.Now.Stack, $"volume {volume.Now.Name} has begun empty on another node; "
            + $"its files stay on {after.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? copy.NodeId}");

    private IEnumerable<ClusterEvent> Alerts() =>
        from alert in after.Alerts.Alerts.ExceptBy(before.Alerts.Alerts.Select(a => (a.Id, a.EndedMs)), a =>
            (a.Id, a.EndedMs))
        let text = Hide(alert.Finding.Stack, AlertRules.Describe(alert.Finding))
        select alert.EndedMs > 0
            ? Create(EventKind.Resolved, alert.Finding.Stack, AlertEnd.Of(after, alert.Finding).Text)
            : Create(EventKind.Alert, alert.Finding.Stack, text, alert.Finding.Remedy);

    private IEnumerable<ClusterEvent> Moves() =>
        from replica in _replicas
        where replica.Now.State() == ReplicaState.Running && replica.Old?.State() != ReplicaState.Running
        let earlier = after.ReplicasOf(replica.Now.ServiceId).Slot(replica.Now.Slot).All
            .LastOrDefault(other => other.CreatedRevision < replica.Now.CreatedRevision && other.IsPlaced())
        where earlier?.SpecRevision == replica.Now.SpecRevision && earlier.NodeId != replica.Now.NodeId
            && earlier.State() != ReplicaState.Failed
        select Of(replica.Now, EventKind.Move, $"moved from {HostOf(earlier)} to {HostOf(replica.Now)}");

    private IEnumerable<ClusterEvent> Of(Service? old, Service now) => old is null || now.Run is not null ? []
        : ChangesOf(old, now).OfType<string>()
            .Select(text =>
                new ClusterEvent(Create(EventKind.Rollout, now.Stack, $"{now.Id} {text}")) { Service = now.Id });

    // An event outlives the services that it names, and answers can hide only the names of present ones.
    private string Hide(string stack, string text) => stack.Length == 0 ? text
        : new ForeignNames(after, new([new() { Stack = stack, Role = UserRole.Owner }])).Hide(text);

    private string?[] ChangesOf(Service old, Service now) =>
    [
        old.Spec.Replicas != now.Spec.Replicas ? $"was scaled from {old.Spec.Replicas} to {now.Spec.Replicas}" : null,
        old.Stopped != now.Stopped ? $"was {(now.Stopped ? "stopped" : "started")}" : null,
        old.Sleep?.Phase == now.Sleep?.Phase ? null : now.Sleep?.Phase switch
        {
            SleepPhase.Asleep => "sleeps",
            SleepPhase.Waking => "wakes",
            SleepPhase.Failed => "cannot wake",
            _ => null,
        },
        now.Version < old.Version ? $"returns from version {old.Version} to {now.Version}" : null,
        (old.Version, old.Rollout?.State) == (now.Version, now.Rollout?.State) ? null : now.Rollout?.State switch
        {
            RolloutState.RolloutComplete => $"runs version {now.Version}",
            RolloutState.RolloutPaused =>
                $"has stopped the rollout of version {now.Version}: {Hide(now.Stack, now.Rollout.Message)}",
            RolloutState.RolloutCanary => $"waits for the promotion of version {now.Version}",
            _ => null,
        },
    ];

    private ClusterEvent Of(Replica replica, EventKind kind, string text) =>
        new(Create(kind, replica.Stack, $"{replica.ServiceId}.{replica.Slot} {text}"))
        {
            Service = Subjects.JobOf(replica.ServiceId), ReplicaId = replica.Id,
        };

    private ClusterEvent Create(EventKind kind, string stack, string text, params IEnumerable<string> details) => new()
    {
        AtMs = nowMs, Kind = kind, Stack = stack, Text = ShortText.Line(text, TextMost),
        Details = { details.Take(DetailsMost).Select(detail => ShortText.Line(detail, TextMost)) },
    };

    private string HostOf(Replica replica) => after.Nodes.GetValueOrDefault(replica.NodeId)?.Hostname ?? "no node";

    private static IEnumerable<(T? Old, T Now)> Changed<T>(
        ImmutableSortedDictionary<string, T> old, ImmutableSortedDictionary<string, T> now)
        where T : class =>
            ReferenceEquals(old, now) ? [] : now.Select(e => (Old: old.GetValueOrDefault(e.Key), e.Value))
            .Where(pair => !ReferenceEquals(pair.Old, pair.Value));
}
