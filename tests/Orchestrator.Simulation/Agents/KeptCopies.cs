using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Standbys;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Follows the leader's orders for volumes with a standby. A transfer only takes time.</summary>
internal sealed class KeptCopies(SimulatedAgent agent)
{
    private const int LookMs = 250;

    private readonly Dictionary<string, (AnswerTime Asked, ulong Handover)> _received = [];
    private readonly HashSet<string> _copying = [];
    private readonly List<SimulatedLeaseLink> _links = [];
    private bool _hasOrders;

    public StandbyOrders Orders { get; private set; } = new StandbyOrders();

    private SimulatedPool Pool => agent.Machine.Pool;

    /// <summary>Returns this owner's order for the group that a standby follows, or null if it has none.</summary>
    public StandbyOrder? OwnedFor(string standbyId, StandbyOrder followed) =>
        Orders.Owned.FirstOrDefault(order => order.PeerId == standbyId && order.Volumes.Equals(followed.Volumes));

    public void Apply(StandbyOrders orders)
    {
        if (!_hasOrders)
            agent.After(0, Look);
        (Orders, _hasOrders) = (orders, true);
        if (!agent.Cluster.ExtendsLeases)
            return;
        agent.Grants.Apply(orders);
        agent.Owned.Apply(orders);
        Pool.Known.UnionWith(orders.Followed.SelectMany(order => order.Volumes, (_, volume) => volume.Name));
        _links.RemoveAll(link => link.Order is null);
        foreach (var order in orders.Followed.Where(order => !_links.Exists(link => link.IsSame(order))))
        {
            _links.Add(new SimulatedLeaseLink(agent, order));
            _links[^1].Step();
        }
    }

    public StandbyReport Report() =>
        new StandbyReport { Volumes = { Pool.Known.Select(Describe) }, Recalled = { agent.Grants.Answers() } };

    private PooledVolume Describe(string name)
    {
        var volume = new PooledVolume
        {
            Name = name,
            HasFiles = Pool.Files.ContainsKey(name),
            Arrival = Pool.Files.GetValueOrDefault(name)?.Arrival ?? "",
            HasImages = !agent.Machine.HasNoRegistry,
        };
        agent.Owned.Describe(volume);
        if (Pool.Copies.GetValueOrDefault(name)?.Good is not { IsPromoted: false } copy)
            return volume;
        (volume.Epoch, volume.Snapshot, volume.FreshMs) = (copy.Epoch, copy.Snapshot, copy.FreshMs);
        volume.CopyPosition = copy.Position ?? "";
        if (_received.TryGetValue(name, out var last) && last.Asked.ClusterMs == copy.FreshMs)
            (volume.FreshMs, volume.Handover) = (CopyTime.FreshMs(last.Asked, agent.Lease.Pauses.Now()), last.Handover);
        return volume;
    }

    private void Look()
    {
        agent.Owned.Tend(Orders);
        // The real agent waits for long, unless its pool is full.
        foreach (var spare in Orders.Spare.Keys.Where(Pool.Copies.ContainsKey))
            if (!agent.Cluster.KeepsData
                || (!Orders.Unknown.Contains(spare) && agent.Files.IsShortOfRoom() && agent.Lease.IsLed))
                DeleteCopy(spare);
        foreach (var order in Orders.Followed.Where(order => IsAnswered(order) && _copying.Add(order.Volumes[0].Name)))
            Copy(order);
        agent.After(LookMs, Look);
    }

    private void DeleteCopy(string name)
    {
        Pool.Copies.Remove(name, out var copy);
        agent.Cluster.Checks.Deleted(agent.Machine, name, copy!.Records, "as a spare copy");
    }

    private void Copy(StandbyOrder order)
    {
        var (asked, owner) = (agent.Lease.Pauses.Now(), agent.Cluster.Machine(order.PeerId)!.Agent!.Owned);
        var copies = owner.Take(order, Pool, asked.ClusterMs);
        agent.After(agent.Cluster.Dice.Between(20, 1500) + 4 * agent.Machine.SlowMs, () =>
        {
            _copying.Remove(order.Volumes[0].Name);
            if (copies is null || !IsAnswered(order) || !Orders.Followed.Any(now => now.Volumes.Equals(order.Volumes))
                || order.Volumes.Any(IsPromoted))
                return;
            foreach (var (name, copy) in copies)
            {
                Commit(name, copy);
                _received[name] = (asked, order.Handover);
            }
            owner.NoteSent(copies);
        });
    }

    private void Commit(string name, SimulatedCopy copy)
    {
        if (Pool.Copies.GetValueOrDefault(name) is { Good: { IsPromoted: false, Position: { } position } } old
            && old.Good.Epoch != copy.Good.Epoch && !SnapshotPositions.Includes(copy.Good.Position ?? "", position))
            Pool.KeepReplaced(name, new SimulatedFiles("", old.Records));
        Pool.Known.Add(name);
        var end = copy.Good.Position is { } whole ? SnapshotPositions.EndOf(whole) : null;
        Pool.Copies[name] = copy with { Good = copy.Good with { Position = end } };
    }

    private bool IsPromoted(OrderedVolume volume) =>
        Pool.Copies.GetValueOrDefault(volume.Name)?.Good is { IsPromoted: true } copy && copy.Epoch == volume.Epoch;

    private bool IsAnswered(StandbyOrder order) =>
        agent.Machine is { IsDiskFull: false, AreCopiesStuck: false }
        && agent.Cluster.Network.ReachBoth(agent.NodeId, order.PeerId)
        && agent.Cluster.Machine(order.PeerId) is { Agent: { IsPaused: false } other } owner
        && other.Copies.OwnedFor(agent.NodeId, order) is not null
        && !(order.Handover > 0 && agent.Cluster.KeepsData && order.Volumes.Any(volume => owner.Uses(volume.Name)))
        && !(order.Handover > 0 && order.Volumes.Any(volume => owner.Servers.ContainsKey(volume.Name)))
        && order.Volumes.All(volume => owner.Pool.TrySettle(volume.Name, volume.Arrival));
}
