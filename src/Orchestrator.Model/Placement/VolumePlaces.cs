using Orchestrator.Model.Backups;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Decides on which nodes replicas may run because of their volumes. A slot is the numbered place of a
/// replica, such as db.1. Its replica must run on the node that has the slot's data, and waits if that node is not
/// available. A slot without data joins the other slots of its service, or takes a copy that they do not use. If
/// there is no such copy, it begins with an empty volume.</summary>
internal sealed class VolumePlaces(ClusterState state)
{
    private readonly Dictionary<string, Volume> _made = new(StringComparer.Ordinal);
    private readonly HashSet<(string ServiceId, string NodeId)> _placed = [];
    private readonly Lazy<List<(string Path, VolumeCopy Copy)>> _heldPaths = new(() =>
    [
        .. from volume in state.Volumes.Values
           where DataPaths.IsPath(volume.Name)
           from copy in volume.Copies
           where copy.Held.Length > 0
           select (volume.Name, copy),
    ]);

    /// <summary>The number of times that a node was given a volume that it did not have before. When it grows, the
    /// scheduler tries again to place replicas that found no node because of their volumes.</summary>
    public int CopiesMade { get; private set; }

    private SleeperRoom Sleepers => field ??= new SleeperRoom(state);

    public IReadOnlyList<VolumeDeparture> Departures => field ??= VolumeDepartures.Of(state);

    /// <summary>Returns the move for which a slot must wait, also if it only reads or joins these files.</summary>
    public VolumeDeparture? FindDeparture(Service service, ServiceSpec spec, int slot) =>
        spec.Mode != ServiceMode.Global && Concern(service, spec, slot) && Departures.Count > 0
            ? FindDeparture(BoundTo(service, spec, slot, null)) : null;

    /// <summary>Returns whether volumes or bind mounts restrict the nodes of the slot's replica.</summary>
    public bool Concern(Service service, ServiceSpec spec, int slot) =>
        Recorded(service, spec, slot).Any() || Joined(service, spec, slot).Count > 0
        || HeldPaths(service, spec, slot).Any() || HeldData.Of(state, service.Stack, spec).Any()
        || SharedHolds.Of(state, service, spec, slot).Any();

    /// <summary>Returns a node for a replica with volumes, or the reason why there is none.</summary>
    public (IReadOnlyList<Node> Placed, Explanation? Why) Place(
        Scheduler scheduler, Wanted wanted, ServiceSpec spec, string? homeId)
    {
        var (service, slot) = (wanted.Service, wanted.Replica.Slot);
        var bound = BoundTo(service, spec, slot, wanted.Only);
        if (bound.Concat(Unnamed(service, spec, slot)).FirstOrDefault(IsHeld) is { } held)
            return ([], Explanation.NoNode($"volume {held.Volume} {held.Copies[0].Held}"));
        var doubts = bound.Select(DoubtOf).Concat(DoubtsOfNew(service, spec, slot));
        if (doubts.FirstOrDefault(doubt => doubt is not null) is { } obstacle)
            return ([], Explanation.NoNode(obstacle.ToString()));
        var found = wanted.Only is { } node ? PlaceOn(scheduler, service, spec, slot, node)
            : PlaceWith(scheduler, wanted, spec, homeId, bound);
        foreach (var placed in found.Placed)
            Take(service, spec, slot, placed.Id);
        return found;
    }

    private (IReadOnlyList<Node> Placed, Explanation? Why) PlaceWith(
        Scheduler scheduler, Wanted wanted, ServiceSpec spec, string? homeId, List<Bound> bound)
    {
        var filters = Avoided(wanted.Service, spec, wanted.Replica.Slot, bound).ToList();
        return bound.Count == 0 ? PlaceFirst(scheduler, wanted, spec, homeId, filters)
            : PlaceBeside(scheduler, wanted.Service.Id, spec, bound, filters);
    }

    /// <summary>Returns the filters that accept only nodes with a usable copy of the replica's volumes.</summary>
    public IEnumerable<Filter> FiltersOf(Service service, ServiceSpec spec, int slot, Node? only = null)
    {
        var bound = BoundTo(service, spec, slot, only);
        foreach (var (volume, copies) in bound)
        {
            yield return new($"does not have volume {volume}", c => copies.Any(copy => copy.NodeId == c.Node.Id));
            if (copies.Find(copy => copy.Held.Length > 0) is { } held)
                yield return new($"must wait, because volume {volume} {held.Held}", c =>
                    copies.Any(copy => copy.NodeId == c.Node.Id && copy.Held.Length == 0));
            if (DoubtOf(new Bound(volume, copies)) is { } doubt)
                yield return new(doubt.Problem, _ => false);
        }
        foreach (var filter in Avoided(service, spec, slot, bound))
            yield return filter;
    }

    // Outdated copies are avoided by a filter, because the replica may begin on another node. Nobody can confirm the
    // files of a lost node, so its replicas get the advice for a lost node.
    private DataObstacle? DoubtOf(Bound bound) => bound.Copies.Where(copy => !copy.LeftBehind)
        .Select(copy => (Copy: copy, Obstacle: DataRules.WhyNotStart(state, Find(bound.Volume)!, copy)))
        .Where(each => each.Obstacle?.Kind != DataObstacleKind.Unconfirmed || IsReady(each.Copy))
        .Where(each => each.Obstacle?.Kind != DataObstacleKind.Rival || Current(bound.Volume).Exists(IsReady))
        .Select(each => each.Obstacle).FirstOrDefault(obstacle => obstacle is not null);

    private IEnumerable<DataObstacle?> DoubtsOfNew(Service service, ServiceSpec spec, int slot) =>
        from volume in spec.Mode == ServiceMode.Global ? [] : Own(service, spec, slot)
        where Find(volume) is null && !DataPaths.IsPath(volume)
        select DataRules.WhyNotBegin(state, volume);

    private bool IsReady(VolumeCopy copy) => state.Nodes.GetValueOrDefault(copy.NodeId)?.Status == NodeStatus.NodeReady;

    private IEnumerable<Filter> Avoided(Service service, ServiceSpec spec, int slot, List<Bound> bound) =>
        Own(service, spec, slot)
            .Where(v => bound.TrueForAll(b => b.Volume != v) && Find(v)?.Copies.Any(c => c.LeftBehind) == true)
            .Select(v => new Filter($"has old files of volume {v}", c => Find(v)?.On(c.Node.Id)?.LeftBehind != true))
            .Concat(HeldPaths(service, spec, slot)
                .Select(held => new Filter(
                    $"must wait, because volume {held.Path} {held.Copy.Held}", c => c.Node.Id != held.Copy.NodeId)))
            .Concat(SharedHolds.Of(state, service, spec, slot).Select(hold => new Filter(
                $"must wait, because volume {hold.Name} {hold.Reason}", c => c.Node.Id == hold.SparedNodeId)))
            .Concat(OfHolders(service, spec, slot, bound));

    // Files on a node tie a replica only if the replica may run on that node.
    private IEnumerable<Filter> OfHolders(Service service, ServiceSpec spec, int slot, List<Bound> bound)
    {
        HashSet<string>? left = null;
        var volumes = NewGroup(service, spec, slot)?.Volumes;
        foreach (var data in HeldData.Of(state, service.Stack, spec, volumes))
        {
            var nodes = data.NodeIds.Where(id => left?.Contains(id) != false
                && state.Nodes.TryGetValue(id, out var node) && NodeRules.Allows(service, node, state.Cluster)
                && bound.TrueForAll(each => each.Copies.Exists(copy => copy.NodeId == id))).ToHashSet();
            if (nodes.Count == 0)
                continue;
            left = nodes;
            yield return new Filter($"had no {data.Name} at the last apply", c => nodes.Contains(c.Node.Id));
        }
    }

    // A move or a restore of a directory also concerns the replicas that mount a part or a parent of it.
    private IEnumerable<(string Path, VolumeCopy Copy)> HeldPaths(Service service, ServiceSpec spec, int slot) =>
        from path in DataPaths.Used(service.Stack, spec, slot)
        from held in _heldPaths.Value
        where DataPaths.Overlap(path, held.Path)
        select held;

    private static IEnumerable<string> Own(Service service, ServiceSpec spec, int slot) =>
        VolumeNames.Local(service.Stack, spec, slot);

    private static IEnumerable<string> Recorded(Service service, ServiceSpec spec, int slot) =>
        VolumeNames.Pinning(service.Stack, spec, slot).ExceptShared(service.Stack, spec);

    private static bool IsHeld(Bound bound) => bound.Copies.TrueForAll(copy => copy.Held.Length > 0);

    private IEnumerable<Bound> Unnamed(Service service, ServiceSpec spec, int slot) =>
        from volume in VolumeNames.Pinning(service.Stack, spec, slot).Where(VolumeNames.IsOfSlot)
        let copy = Find(volume)?.Of(service.Id, slot)
        where copy is not null
        select new Bound(volume, [copy]);

    private IReadOnlyList<string> Joined(Service service, ServiceSpec spec, int slot)
    {
        var stack = state.Stacks.GetValueOrDefault(service.Stack)?.Spec;
        return [.. JoinedPaths.Of(state, service.Stack, spec, slot), .. SidecarLinks.Ties(stack, spec)];
    }

    /// <summary>Returns the volumes beside which the replica must run.</summary>
    private List<Bound> BoundTo(Service service, ServiceSpec spec, int slot, Node? only)
    {
        var bound = (from volume in Own(service, spec, slot)
                     let copies = only is null ? CopiesFor(volume, service, spec, slot) : CopyOn(volume, only)
                     where copies is not null
                     select new Bound(volume, copies)).ToList();
        if (only is not null)
            return bound;
        var others = Joined(service, spec, slot).Concat(NewGroup(service, spec, slot)?.Volumes ?? []);
        // The volumes of other services count only if the replica can reach them. Otherwise it would wait for ever.
        foreach (var volume in others.Except(Own(service, spec, slot)).Where(v => !IsShared(v) && !IsLostCache(v)))
            if (Current(volume).FindAll(copy => Allows(service, copy)
                && bound.TrueForAll(b => b.Copies.Exists(c => c.NodeId == copy.NodeId))) is [_, ..] copies)
                bound.Add(new(volume, copies));
        return bound;
    }

    // The owner of such a volume starts elsewhere, and its partners must be able to follow.
    private bool IsLostCache(string volume) => VolumeNames.IsOfSlot(volume) && Current(volume) is [var copy]
        && copy.Users is [var user] && state.Services.GetValueOrDefault(user.ServiceId) is { } owner
        && IsGivenUp(volume, copy, owner, owner.Spec, user.Slot);

    /// <summary>Returns the group of the replica's volumes if one of them does not exist yet.</summary>
    private VolumeGroup? NewGroup(Service service, ServiceSpec spec, int slot) =>
        Own(service, spec, slot).Concat(Joined(service, spec, slot)).ToList() is var volumes
        && volumes.Exists(volume => Current(volume).Count == 0) ? VolumeGroup.Of(state, service, volumes, slot) : null;

    private List<VolumeCopy> Current(string volume) =>
        [.. Find(volume)?.Copies.Where(c => !c.LeftBehind && !c.IsSpare() && !IsStale(volume, c)) ?? []];

    private bool IsStale(string volume, VolumeCopy copy) => Find(volume)!.IsStale(copy);

    private bool IsShared(string volume) => Current(volume).Exists(copy => !copy.IsOnlyHere());

    private bool Allows(Service service, VolumeCopy copy) =>
        !state.Nodes.TryGetValue(copy.NodeId, out var node) || NodeRules.Allows(service, node, state.Cluster);

    /// <summary>Returns the copies of the volume that the slot may use, or null if the slot may begin with an empty
    /// volume on any node.</summary>
    private List<VolumeCopy>? CopiesFor(string volume, Service service, ServiceSpec spec, int slot)
    {
        if (Find(volume)?.Of(service.Id, slot) is { } own)
            return own.IsOnlyHere() && !IsGivenUp(volume, own, service, spec, slot) ? [own] : null;
        // A volume with a standby exists only once, so all slots share it.
        if (spec.HasStandby() && !DataPaths.IsPath(volume) && Current(volume) is [_, ..] common)
            return common.FindAll(c => c.Users.Count > 0) is [_, ..] used ? used : common;
        // Services that constraints keep on different nodes often use the same path, and mean a directory each.
        var reached = Current(volume).FindAll(c => !DataPaths.IsPath(volume) || Allows(service, c));
        var free = reached.FindAll(c => !c.IsOf(service.Id));
        // Files that are split already keep a slot each, as after a rename of the service or a move from Swarm.
        if (free.Count < reached.Count && CommonVolumes.Joins(spec, volume)
            && !free.Exists(c => c is { Filled: true, Users.Count: 0 } || c.Users.Any(u => u.OfSlot && u.Slot == slot)))
            free = reached.FindAll(c => c.IsOf(service.Id));
        if (free.Count == 0 || IsShared(volume))
            return null;
        return free.FindAll(c => Allows(service, c)) is [_, ..] allowed
            ? UseRecords.ChooseLatest(state, allowed, slot) : free;
    }

    private bool IsGivenUp(string volume, VolumeCopy copy, Service service, ServiceSpec spec, int slot) =>
        DataTies.IsLost(state.Nodes.GetValueOrDefault(copy.NodeId), state.NowMs)
        && DataTies.Of(service.Stack, spec, slot, volume) == DataTie.Follows;

    private (IReadOnlyList<Node> Placed, Explanation? Why) PlaceOn(
        Scheduler scheduler, Service service, ServiceSpec spec, int slot, Node node) =>
        HeldPaths(service, spec, slot).FirstOrDefault(held => held.Copy.NodeId == node.Id) is ({ } path, var copy)
            ? ([], Explanation.NoNode($"volume {path} {copy.Held}"))
        : SharedHolds.Of(state, service, spec, slot).FirstOrDefault(hold => hold.SparedNodeId != node.Id) is { } shared
            ? ([], Explanation.NoNode($"volume {shared.Name} {shared.Reason}"))
        : scheduler.PlaceOn(service.Id, spec, node);

    // The first volume of a group decides the node of all its services, so their needs count as far as possible.
    private (IReadOnlyList<Node> Placed, Explanation? Why) PlaceFirst(
        Scheduler scheduler, Wanted wanted, ServiceSpec spec, string? homeId, List<Filter> avoided)
    {
        var wishes = NewGroup(wanted.Service, spec, wanted.Replica.Slot)?.Wishes(spec, NodesOf).ToList() ?? [];
        if (spec is { Replicas: > 1 and var replicas, Reservations: { } each }
            && CommonVolumes.Of(state, wanted.Service.Stack, spec).Any())
            wishes.Insert(0, new("too small for all replicas", c =>
                c.FreeNanoCpus >= each.NanoCpus * replicas && c.FreeMemoryBytes >= each.MemoryBytes * replicas));
        if (spec.HasStandby())
            wishes.Add(new("without btrfs", c => c.Node.Description.KeepsStandbys));
        if (homeId is null)
            wishes.AddRange(Sleepers.WishesFor(spec));
        for (var count = wishes.Count; ; count--)
        {
            var found = scheduler.PlaceAtHome(wanted.Service.Id, spec, homeId, [.. avoided, .. wishes[..count]]);
            if (found.Placed.Count > 0 || count == 0)
                return found;
        }
    }

    private IEnumerable<string> NodesOf(Service service) =>
        state.ReplicasOf(service.Id).All.Where(r => r.IsLive() && r.IsPlaced()).Select(r => r.NodeId)
            .Concat(_placed.Where(p => p.ServiceId == service.Id).Select(p => p.NodeId));

    private List<VolumeCopy>? CopyOn(string volume, Node node) => Find(volume)?.On(node.Id) is { } copy ? [copy] : null;

    private (IReadOnlyList<Node> Placed, Explanation? Why) PlaceBeside(
        Scheduler scheduler, string serviceId, ServiceSpec spec, List<Bound> bound, List<Filter> avoided)
    {
        var free = bound.Select(b => b.Copies.Where(c => c.Held.Length == 0).Select(c => c.NodeId));
        var nodes = free.Aggregate((a, b) => a.Intersect(b, StringComparer.Ordinal)).Select(id => state.Nodes.GetValueOrDefault(id)).OfType<Node>().ToList();
        if (nodes.Count == 0)
            return ([], Explanation.NoNode(string.Join(", ", bound.Select(WhereIs)) + AdviceToUnite(bound)));
        // A failed handover or move must not leave the service stopped, so it runs here again until the deadline.
        if (nodes is [var owner] && (spec.HasStandby() ? AwaitsStandby(bound, owner, scheduler.State.NowMs)
            : AwaitsDeparture(bound, owner, scheduler.State.NowMs)))
            avoided = [.. avoided, Filter.EvenIfDrained];
        var (best, refusals) = scheduler.PlaceAmong(serviceId, spec, nodes, avoided);
        if (best is not null)
            return ([best], null);
        var places = string.Join(" and ", nodes.Zip(refusals, (n, r) => NodeNames.Describe(state, n) + Why(n, r!)));
        var shared = DatabasePaths.AreWrittenBy(spec) ? "" : AdviceToShare(spec, bound[0], refusals);
        var advice = AdviceForStandby(bound[0], refusals.All(r => r == Filter.Ready))
            ?? WayOut(bound[0], refusals);
        return ([], Explanation.NoNode($"volume {bound[0].Volume} is on {places}{advice}{shared}"));
    }

    private static string AdviceToShare(ServiceSpec spec, Bound bound, IReadOnlyList<Filter?> refusals) =>
        spec.Container.Mounts.Any(mount => DataPaths.DeviceOf(mount) == bound.Volume)
            ? "; if all nodes have these files, mount the path itself with x-orc-shared"
        : DataPaths.IsPath(bound.Volume) ? "; if all nodes have these files, add x-orc-shared"
        : refusals.Any(refusal => refusal is { LacksRoom: true }) && !VolumeNames.IsOfSlot(bound.Volume)
            && bound.Copies[0].Kind == PathKind.PathLocal
            ? "; with `x-orc-shared: true` on the volume, its replicas can run on other nodes" : "";

    private VolumeDeparture? FindDeparture(List<Bound> bound) => Departures.FirstOrDefault(departure => bound.Exists(
        each => departure.Has(each.Volume) && each.Copies.Exists(copy => copy.NodeId == departure.From.Id)));

    private bool AwaitsDeparture(List<Bound> bound, Node node, long nowMs) => node.MovesVolumes
        && (node.DrainDeadlineMs == 0 || nowMs < node.DrainDeadlineMs) && FindDeparture(bound) is not null;

    private bool AwaitsStandby(List<Bound> bound, Node owner, long nowMs) =>
        (owner.DrainDeadlineMs == 0 || nowMs < owner.DrainDeadlineMs) && bound.SelectMany(b => b.Copies)
            .Any(copy => copy.NodeId == owner.Id && state.Nodes.ContainsKey(copy.Standby?.NodeId ?? ""));

    // A standby that is lost, too, cannot help, but a backup can.
    private string? AdviceForStandby(Bound bound, bool isLost) =>
        bound.Copies[0].Standby is not { NodeId.Length: > 0 } standby ? null
        : isLost && state.Nodes.GetValueOrDefault(standby.NodeId)?.Status != NodeStatus.NodeReady
            && state.Cluster?.VolumeSchedules.Any(each => each.Volume == bound.Volume) == true ? null
        : isLost ? $"; `orc volume failover {bound.Volume}` continues with its standby"
        : "; `orc volume ls` shows its standby";

    // A restore or a move of a single volume can separate it from the others of its service.
    private string AdviceToUnite(List<Bound> bound)
    {
        var singles = bound.Where(each => each.Copies is [{ RemovedNode: "" }]).ToList();
        if ((singles.Find(each => IsReady(each.Copies[0])) ?? singles.FirstOrDefault())?.Copies[0] is not { } target
            || singles.Find(each => each.Copies[0].NodeId != target.NodeId) is not { } apart)
            return "";
        return IsReady(apart.Copies[0])
            ? AdviceToMove(apart, target)
            : $"; it waits for {HostnameOf(apart.Copies[0])}, or for "
                + AdviceToRestore(apart, IsReady(target) ? HostnameOf(target) : "NODE");
    }

    private string AdviceToMove(Bound apart, VolumeCopy target)
    {
        var (volume, to) = (Find(apart.Volume)!, HostnameOf(target));
        if (volume.On(target.NodeId) is { LeftBehind: false })
            return $"; {to} has other files of {volume.Name}, which block its move; if no service needs them, run "
                + $"`orc volume rm --force {volume.Name} --node {to}`";
        var from = RestoreAdvice.HasSeveral(volume) ? $" --node {HostnameOf(apart.Copies[0])}" : "";
        return $"; `orc volume move {volume.Name} {to}{from}` brings them together";
    }

    private string WhereIs(Bound bound)
    {
        var nodes = string.Join(" and ", bound.Copies.Select(HostnameOf));
        if (bound.Copies[0].RemovedNode.Length > 0 && AdviceForStandby(bound, isLost: true) is { } advice)
            return $"volume {bound.Volume} was on {nodes}, which was removed from the cluster{advice}";
        return bound.Copies.Any(c => c.RemovedNode.Length == 0) ? $"volume {bound.Volume} is on {nodes}"
            : $"volume {bound.Volume} was on {nodes}, which was removed from the cluster: "
                + $"{AdviceToRestore(bound)} brings a backup, `orc volume rm --force {bound.Volume}` lets its "
                + "services begin with an empty one";
    }

    private string AdviceToRestore(Bound bound, string target = "NODE") =>
        RestoreAdvice.For(state, Find(bound.Volume)!, bound.Copies[0], target);

    private string WayOut(Bound bound, IReadOnlyList<Filter?> refusals) =>
        bound.Copies[0].Kind == PathKind.PathDevice ? "; if all nodes share its device, add x-orc-shared to the mount"
        : refusals.Contains(Filter.NotDrained) ? "; orc volume move takes it elsewhere"
        : !refusals.All(r => r == Filter.Ready) ? ""
        : state.Cluster?.VolumeSchedules.Any(each => each.Volume == bound.Volume) == true
            || RestoreAdvice.HasSeveral(Find(bound.Volume)!)
            ? $"; it waits for the node, or for {AdviceToRestore(bound)}"
        : "; it waits for the node, or for a backup (orc volume restore --node)";

    private static string Why(Node node, Filter refusal) =>
        refusal == Filter.Ready && node.IsSilent() ? ", which is silent"
        : refusal == Filter.Ready ? node.Status == NodeStatus.NodeDown ? ", which is down" : ", which is not ready yet"
        : refusal == Filter.NotDrained || refusal == Filter.StaysOn ? $", which {refusal.Predicate}"
        : $" ({refusal.Explain})";

    // Remembers which volumes the new replica uses, so that the replicas that are placed next do not take them. The
    // state records the same when the operation is applied.
    private void Take(Service service, ServiceSpec spec, int slot, string nodeId)
    {
        var (serviceId, isGlobal) = (service.Id, spec.Mode == ServiceMode.Global);
        var volumes = Recorded(service, spec, slot);
        _placed.Add((serviceId, nodeId));
        foreach (var volume in volumes.Where(v => Find(v)?.On(nodeId)?.IsOf(serviceId, slot) != true))
        {
            CopiesMade += Find(volume)?.On(nodeId) is null ? 1 : 0;
            if (!_made.TryGetValue(volume, out var making))
                _made[volume] = making = Find(volume)?.Clone() ?? new Volume { Name = volume };
            making.Take(nodeId, serviceId, slot, "", 0, isGlobal);
        }
    }

    private string HostnameOf(VolumeCopy copy) => state.Nodes.GetValueOrDefault(copy.NodeId)?.Hostname ?? (copy.RemovedNode.Length > 0 ? copy.RemovedNode : copy.NodeId);

    private Volume? Find(string name) => _made.GetValueOrDefault(name) ?? state.Volumes.GetValueOrDefault(name);

    private sealed record Bound(string Volume, List<VolumeCopy> Copies);
}
