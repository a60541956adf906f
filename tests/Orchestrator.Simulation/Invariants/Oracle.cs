using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A second and simpler implementation of the scheduler's rules, which the invariants compare with the real
/// one.</summary>
internal static class Oracle
{
    /// <summary>Returns whether the constraints allow the node. All constraints in the simulation are on the label
    /// "zone".</summary>
    public static bool Allows(ServiceSpec spec, Node node)
    {
        var zone = node.Labels.TryGetValue("zone", out var value) ? value : "";
        return spec.Constraints.All(c => c == $"node.labels.zone=={zone}" || (c.Contains('!', StringComparison.Ordinal) && c != $"node.labels.zone!={zone}"));
    }

    /// <summary>Returns whether the node can take one more replica of this spec.</summary>
    /// <param name="waiting">Replicas without a node, whose reservations count as taken.</param>
    public static bool Fits(
        ClusterState state, string stack, ServiceSpec spec, Node node, IEnumerable<Replica>? waiting = null)
    {
        var live = state.ReplicasOn(node.Id).All.Values.Where(r => r.IsLive()).ToList();
        var taken = live.Concat(waiting ?? []).Select(r => r.Spec.Reservations ?? new Resources()).ToList();
        var asked = spec.Reservations ?? new();
        return node.Status == NodeStatus.NodeReady && !node.IsDraining() && Allows(spec, node)
            && OwnGpus.Fit(live, spec, stack, node)
            && (asked.NanoCpus == 0 || taken.Sum(r => r.NanoCpus) + asked.NanoCpus <= node.Description.NanoCpus)
            && (asked.MemoryBytes == 0 || taken.Sum(r => r.MemoryBytes) + asked.MemoryBytes
                <= node.Description.MemoryBytes)
            && !spec.Ports.Where(p => p.Mode == PortMode.Host)
                .Any(p => live.Any(r => r.Spec.Ports.Any(q => q.Published == p.Published)));
    }

    /// <summary>Returns the waiting replicas of other services that have the data of their slots on the node.</summary>
    public static IEnumerable<Replica> FindKeptRoom(ClusterState state, Service service, Node node) =>
        state.Volumes.Values.SelectMany(volume => volume.Copies).Where(copy => copy.NodeId == node.Id)
            .SelectMany(copy => copy.Users).Where(user => user.ServiceId != service.Id)
            .SelectMany(user => state.ReplicasOf(user.ServiceId).Slot(user.Slot).All)
            .Where(replica => replica.IsLive() && !replica.IsPlaced()).DistinctBy(r => (r.ServiceId, r.Slot));

    /// <summary>Returns whether the slot may start on this node. It must start where its data is, or else beside the
    /// service's other slots, unless files wait for it. Of the other copies, one that another service still has comes
    /// first, and then one of a slot with the same number.</summary>
    public static bool HasData(ClusterState state, Service service, ServiceSpec spec, int slot, Node node)
    {
        var path = spec.Container.Mounts.FirstOrDefault(m => m.Type == MountType.Bind)?.Source;
        var name = path ?? FindKeptVolume(spec, slot)
            ?? (spec.StableIdentity ? $"{service.Stack}_data.{slot}" : $"{service.Stack}_data");
        if (service.Spec.Mode == ServiceMode.Global || spec.Container.Mounts.Count == 0 || !state.Volumes.TryGetValue(name, out var volume))
            return true;
        var used = volume.Copies.Where(c => c.Users.Any(u => u.ServiceId == service.Id && u.Slot == slot)).ToList();
        // A global service has a slot for each node. Its data does not count if the slot also has data from its time as
        // a replicated service.
        var kept = used.FindAll(c => c.Users.Any(u => u.ServiceId == service.Id && u.Slot == slot && u.OfSlot));
        var own = kept.Count > 0 ? kept : used;
        if (volume.Copies.Any(c => c.NodeId == node.Id && c.LeftBehind))
            return false;
        var reached = volume.Copies.Where(c => !c.LeftBehind).Where(
            c => path is null || !state.Nodes.TryGetValue(c.NodeId, out var at) || Allows(service.Spec, at)).ToList();
        var free = reached.FindAll(c => c.Users.All(u => u.ServiceId != service.Id));
        var inUse = free.FindAll(c => c.Users.Any(u =>
            state.Services.GetValueOrDefault(u.ServiceId) is { Removing: false } other
            && (!u.OfSlot || other.Spec.Mode == ServiceMode.Global || u.Slot <= Math.Max(1, other.Spec.Replicas))));
        var ofSlot = free.FindAll(c => c.Users.Any(u => u.OfSlot && u.Slot == slot));
        var isApart = spec.StableIdentity || ofSlot.Count > 0 || free.Exists(c => c.Filled && c.Users.Count == 0);
        var beside = reached.FindAll(c => !isApart && !free.Contains(c));
        var wanted = new[] { own, beside, inUse, ofSlot }.FirstOrDefault(copies => copies.Count > 0) ?? free;
        return wanted.Count == 0 || wanted.Exists(c => c.NodeId == node.Id);
    }

    /// <summary>Returns a node to which the data of a slot could follow it. It knows only the plain case of one replica
    /// that has its volume for itself.</summary>
    public static Node? FindNodeForData(ClusterState state, Service service, int slot)
    {
        var volumes = state.Volumes.Values.Where(volume => volume.Copies.Any(copy =>
            copy.Users.Any(user => (user.ServiceId, user.Slot) == (service.Id, slot)))).ToList();
        var isAlone = service.Spec.Replicas == 1 && !state.Services.Values
            .Any(other => other.Id != service.Id && other.Spec.Container.Mounts.Count > 0);
        return !isAlone ? null : state.Nodes.Values.FirstOrDefault(node =>
            Fits(state, service.Stack, service.Spec, node)
            && volumes.TrueForAll(volume => volume.Copies.All(copy => copy.NodeId != node.Id)));
    }

    // A slot keeps its volume when its service gains or loses a stable identity.
    private static string? FindKeptVolume(ServiceSpec spec, int slot) => spec.Container.Mounts
        .SelectMany(mount => mount.KeptVolumes).Where(kept => kept.Key == slot || kept.Key == StableIdentity.AllSlots)
        .Select(kept => kept.Value).FirstOrDefault();

    /// <summary>Returns whether a replica may be on the node although the service's constraints forbid it. An old
    /// version keeps its own constraints, and a service its former ones while no node meets the new ones.</summary>
    public static bool KeepsPlace(ClusterState state, Service service, ulong specRevision, Node node) =>
        service.History.Any(old => old.Good && old.SpecRevision == specRevision && Allows(old.Spec, node))
        || (IsBlocked(state, service)
            && Allows(new ServiceSpec { Constraints = { service.FormerConstraints.All } }, node));

    /// <summary>Returns whether the service has got constraints that no node meets.</summary>
    public static bool IsBlocked(ClusterState state, Service service) =>
        service.FormerConstraints is not null && !state.Nodes.Values.Any(node => Allows(service.Spec, node));

    /// <summary>A replica on a silent node is a backend only while its network has no better one.</summary>
    public static bool IsBackend(ClusterState state, Replica replica) => IsCandidate(state, replica)
        && (state.Nodes[replica.NodeId].SilentSinceMs == 0 || !state.ReplicasOf(replica.ServiceId).All
            .Any(other => IsCandidate(state, other) && state.Nodes[other.NodeId].SilentSinceMs == 0
                && other.Spec.Networks.Equals(replica.Spec.Networks)));

    // While no replica is ready, the wait for one port must not take down the others.
    private static bool IsCandidate(ClusterState state, Replica replica) => IsLeading(state, replica)
        || (replica.Observed is { NotReady: true, MissingPorts.Count: > 0, OpenPorts.Count: > 0 }
            && IsRunning(state, replica) && !state.ReplicasOf(replica.ServiceId).All.Any(each => IsReady(state, each)));

    // Among versions with different ports, those with more ready replicas get the traffic, and else the oldest.
    private static bool IsLeading(ClusterState state, Replica replica) => IsReady(state, replica)
        && (FindTarget(state, replica) is not { } target
            || target == state.ReplicasOf(replica.ServiceId).All.Where(other => IsReady(state, other))
                .OrderBy(other => other.SpecRevision).CountBy(other => FindTarget(state, other) ?? 0)
                .MaxBy(side => side.Value).Key);

    // An edit of a port replaces no replica, so the version has the port that counts.
    private static int? FindTarget(ClusterState state, Replica replica) =>
        state.Services[replica.ServiceId].SpecOf(replica).Ports is [{ Mode: PortMode.Ingress } port, ..]
            ? port.Target : null;

    private static bool IsReady(ClusterState state, Replica replica) =>
        IsRunning(state, replica) && replica.Observed is { Health: Health.None or Health.Healthy, NotReady: false };

    private static bool IsRunning(ClusterState state, Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && replica.Observed.State == ReplicaState.Running
        && state.Services[replica.ServiceId] is { Run: null } service and not { Removing: true, Handover: null }
            && service.Rollout?.WithoutTraffic.Contains(replica.SpecRevision) != true
        && state.Nodes.TryGetValue(replica.NodeId, out var node) && node.Status != NodeStatus.NodeDown;
}
