using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Images;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Replicas;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Nodes;

internal static class NodeChanges
{
    public static Refusal? Put(Draft draft, PutNode put)
    {
        if (put.Id.Length == 0)
            return Refuse.Invalid("node: id is empty");
        var node = draft.Node(put.Id)?.Clone();
        var isNew = node is null;
        if ((NodeNumbers.ObstacleTo(draft, put) ?? PortGuards.RefuseAgent(draft, put)) is { } obstacle)
            return obstacle;
        if (node is null)
        {
            var (number, refusal) = NodeNumbers.Choose(draft, put);
            if (refusal is not null)
                return refusal;
            node = new Node
            {
                Id = put.Id, Number = number, JoinedMs = draft.NowMs, StatusSinceMs = draft.NowMs,
                Labels = { put.InitialLabels }
            };
        }
        node.Hostname = put.Hostname;
        node.Description = put.Description?.Clone() ?? new NodeDescription();
        if (draft.Level >= FormatLevel.Fourth)
        {
            node.Process = put.Process;
            SetStop(draft, node, put.Stop);
        }
        draft.Put(node);
        if (isNew)
        {
            NetworkShares.NodesChanged(draft);
            VolumeChanges.NodeReturned(draft, node.Id);
        }
        return null;
    }

    public static Refusal? SetStatus(Draft draft, NodeStatusChange change)
    {
        if (draft.Node(change.NodeId) is not { } node)
            return Unknown(change.NodeId);
        var silentSinceMs = SilentSinceMs(draft, node, change);
        if (node.Status == change.Status && node.CutOff == change.CutOff && node.SilentSinceMs == silentSinceMs)
            return null;
        if (!Enum.IsDefined(change.Status))
            return Refuse.Invalid($"node {node.Hostname}: status {(int)change.Status} is unknown; it must be unknown, ready or down");
        var next = node.Clone();
        next.StatusSinceMs = node.Status == change.Status ? node.StatusSinceMs : draft.NowMs;
        (next.Status, next.CutOff, next.SilentSinceMs) = (change.Status, change.CutOff, silentSinceMs);
        if (next.Answers() && draft.Level >= FormatLevel.Fifth)
            next.Absence = AbsenceAfterReturn(node, draft.NowMs, HasSpares(draft, node));
        draft.Put(next);
        if (next.Answers())
            ReturningReplicas.Return(draft, next);
        if (next.Answers() && node.SilentSinceMs > 0)
            ReturningReplicas.CancelSuccessors(draft, node);
        return null;
    }

    public static Refusal? EndAbsence(Draft draft, string nodeId)
    {
        if (draft.Node(nodeId) is { Absence: not null } node && node.Answers())
            draft.Put(new Node(node) { Absence = null });
        return null;
    }

    public static Refusal? SetSurroundings(Draft draft, SetSurroundings set)
    {
        if (draft.Level < FormatLevel.Third)
            return Refuse.Conflict(LevelErrors.TooEarly("the surroundings of a node"));
        if (draft.Node(set.NodeId)?.Clone() is not { } next)
            return Unknown(set.NodeId);
        next.Surroundings = set.Surroundings?.Clone();
        draft.Put(next);
        return null;
    }

    public static Refusal? SetCondition(Draft draft, SetCondition set)
    {
        if (draft.Level < FormatLevel.Sixth)
            return Refuse.Conflict(LevelErrors.TooEarly("the condition of a node"));
        if (draft.Node(set.NodeId) is not { } node)
            return Unknown(set.NodeId);
        var next = new Node(node) { Condition = set.Condition?.Clone() };
        // The replicas that have left spread out again afterwards, as after an absence.
        if ((node.Condition?.Empties == true) != (set.Condition?.Empties == true))
            next.Absence = new Absence { AwayMs = node.Absence?.AwayMs ?? draft.NowMs, BackMs = draft.NowMs };
        draft.Put(next);
        return null;
    }

    public static Refusal? AnnounceStop(Draft draft, AnnounceStop announce)
    {
        if (draft.Level < FormatLevel.Fourth)
            return Refuse.Conflict(LevelErrors.TooEarly("the planned stop of a node"));
        if (draft.Node(announce.NodeId)?.Clone() is not { } next)
            return Unknown(announce.NodeId);
        // The node has no process in the state if it has not registered since the cluster reached this level.
        if (next.Process.Length > 0 && next.Process != announce.Process)
            return null;
        SetStop(draft, next, announce.Stop);
        draft.Put(next);
        return null;
    }

    public static Refusal? Update(Draft draft, UpdateNode update)
    {
        if (draft.Node(update.NodeId) is not { } node)
            return Unknown(update.NodeId);
        if (update.SetLabels.Keys.Any(k => k.Length == 0))
            return Refuse.Invalid($"node {node.Hostname}: a label's name is empty");
        if (update.SetLabels.TryGetValue(NodeWeight.Label, out var weight) && NodeWeight.Error(weight) is { } error)
            return Refuse.Invalid($"node {node.Hostname}: {error}");
        if (!Enum.IsDefined(update.Availability))
            return Refuse.Invalid($"node {node.Hostname}: availability {(int)update.Availability} is unknown; it must be active or drain");
        if (update.HasDrainDeadlineMs && (update.Availability != Availability.Drain || update.DrainDeadlineMs < 0))
            return Refuse.Invalid($"node {node.Hostname}: the deadline is {update.DrainDeadlineMs} ms; it must be 0 or more, and is for a node that is being drained");
        var next = node.Clone();
        if (update.HasAvailability)
            (next.Availability, next.DrainDeadlineMs) = (update.Availability, update.HasDrainDeadlineMs ? draft.NowMs + update.DrainDeadlineMs : 0);
        if (update.HasAvailability)
            next.MovesVolumes = update is { MovesVolumes: true, Availability: Availability.Drain }
                && draft.Level >= FormatLevel.Eighth;
        foreach (var (name, value) in update.SetLabels)
            next.Labels[name] = value;
        foreach (var name in update.RemoveLabels)
            next.Labels.Remove(name);
        draft.Put(next);
        return null;
    }

    public static Refusal? Renew(Draft draft, RenewNode renew)
    {
        if (draft.Node(renew.NodeId) is not { } node)
            return Refuse.NotFound($"node {renew.NodeId} is not in the cluster: it was removed");
        // An expired certificate is accepted only if the node never had a newer one. Otherwise anybody with the key
        // from an old backup could become the node.
        if (renew.Expired && renew.ShownUntilMs < node.RenewedWithMs)
            return Refuse.Conflict(
                $"node {node.Hostname} has had a newer certificate since: this one is from an old copy of its disk");
        if (renew.ShownUntilMs <= node.RenewedWithMs)
            return null;
        var next = node.Clone();
        next.RenewedWithMs = renew.ShownUntilMs;
        draft.Put(next);
        return null;
    }

    public static Refusal? Remove(Draft draft, RemoveNode remove)
    {
        var id = remove.NodeId;
        if (draft.Node(id) is not { } node)
            return Unknown(id);
        var held = draft.ReplicasOn(id);
        if (node.Status != NodeStatus.NodeDown && held.Live > 0)
            return Refuse.Conflict($"node {node.Hostname}: it still holds {held.Live} replicas; drain it and wait until it is empty");
        if (VolumeChanges.WhyNodeMustStay(draft, node) is { } reason)
            return Refuse.Conflict(reason);
        if (!remove.Force && RegistryCopies.WhyNodeMustStay(draft, node) is { } image)
            return Refuse.Conflict(image);
        if (!remove.Force && held.All.Values.FirstOrDefault(r => r.IsLive() && r.Spec.IsFenced()) is { } kept)
            return Refuse.Conflict($"node {node.Hostname}: {StableIdentity.NameOf(kept)} may still run there and must not run twice; "
                + "wait until it is replaced (`orc ps` says when), or use --force if the machine is off");
        foreach (var replica in held.All.Values.Where(r => r.IsLive()))
            ReplicaChanges.Orphan(draft, replica.Id);
        VolumeChanges.NodeRemoved(draft, id);
        if (remove.Force)
            StandbyChanges.ForgetExtender(draft, id);
        RegistryCopies.NodeRemoved(draft, id);
        draft.RemoveNode(id);
        if (remove.Revoke && draft.Level >= FormatLevel.Second)
            AccessChanges.Revoke(draft, CredentialKind.CredentialAgent, id, barred: false);
        NetworkShares.NodesChanged(draft);
        return null;
    }

    // Replicas leave for a reboot even if it is too short for the node to count as down, so it is an absence, too.
    private static void SetStop(Draft draft, Node node, PlannedStop stop)
    {
        if (draft.Level >= FormatLevel.Sixth && node.IsShuttingDown() != (stop == PlannedStop.StopMachine))
            node.Absence = new Absence { AwayMs = node.Absence?.AwayMs ?? draft.NowMs, BackMs = draft.NowMs };
        node.PlannedStop = stop;
    }

    // Each further silence begins the wait for a steady node anew.
    private static Absence? AbsenceAfterReturn(Node away, long nowMs, bool hasSpares) =>
        away.Status != NodeStatus.NodeDown && away.Absence is null && !hasSpares ? null
            : new Absence { AwayMs = away.Absence?.AwayMs ?? away.AwaySinceMs(), BackMs = nowMs };

    private static bool HasSpares(Draft draft, Node away) => draft.Level >= FormatLevel.Eighth && away.IsSilent()
        && draft.ReplicasOn(away.Id).All.Values.Any(replica => replica.Rebalancing && replica.IsServing());

    // A later leader has counted the silence only from its election, so the first time stays.
    private static long SilentSinceMs(Draft draft, Node node, NodeStatusChange change)
    {
        if (draft.Level < FormatLevel.Fifth || change is { Status: NodeStatus.NodeReady, SilentMs: <= 0 })
            return 0;
        return node.SilentSinceMs > 0 || change.SilentMs <= 0 ? node.SilentSinceMs
            : Math.Max(1, draft.NowMs - change.SilentMs);
    }

    private static Refusal Unknown(string id) => Refuse.NotFound($"node {id}: there is no such node");
}
