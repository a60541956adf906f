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
    private StandbyOrders? _orders;

    public StandbyOrders Orders => _orders ?? new StandbyOrders();

    private SimulatedPool Pool => agent.Machine.Pool;

    /// <summary>Returns this owner's order for the group that a standby follows, or null if it has none.</summary>
    public StandbyOrder? OwnedFor(string standbyId, StandbyOrder followed) =>
        Orders.Owned.FirstOrDefault(order => order.PeerId == standbyId && order.Volumes.Equals(followed.Volumes));

    public void Apply(StandbyOrders orders)
    {
        if (_orders is null)
            agent.After(0, Look);
        _orders = orders;
        if (!agent.Cluster.ExtendsLeases)
            return;
        agent.Grants.Apply(orders);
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
            Name = name, HasFiles = Pool.Files.ContainsKey(name), Arrival = Pool.Files.GetValueOrDefault(name, ""),
            HasImages = !agent.Machine.HasNoRegistry,
            AssignedRevision =
                Orders.Owned.FirstOrDefault(order => order.Volumes.Any(v => v.Name == name))?.AssignedRevision ?? 0,
        };
        if (Pool.Copies.GetValueOrDefault(name) is not { IsPromoted: false } copy)
            return volume;
        (volume.Epoch, volume.Snapshot, volume.FreshMs) = (copy.Epoch, copy.Snapshot, copy.FreshMs);
        if (_received.TryGetValue(name, out var last))
            (volume.FreshMs, volume.Handover) = (CopyTime.FreshMs(last.Asked, agent.Lease.Pauses.Now()), last.Handover);
        return volume;
    }

    private void Look()
    {
        foreach (var volume in _orders!.Owned.SelectMany(order => order.Volumes))
            Pool.TrySettle(volume.Name, volume.Arrival);
        foreach (var retired in _orders.Retired.Where(r => Pool.Files.GetValueOrDefault(r.Name) == r.Arrival))
            Pool.Files.Remove(retired.Name);
        // The real agent waits for long, unless its pool is full.
        foreach (var spare in _orders.Spare.Keys)
            Pool.Copies.Remove(spare);
        foreach (var order in _orders.Followed.Where(order => IsAnswered(order) && _copying.Add(order.Volumes[0].Name)))
            Copy(order);
        agent.After(LookMs, Look);
    }

    private void Copy(StandbyOrder order)
    {
        var (asked, snapshot) = (agent.Lease.Pauses.Now(), $"{agent.Cluster.Time.NowMs}");
        agent.After(agent.Cluster.Dice.Between(20, 1500) + 4 * agent.Machine.SlowMs, () =>
        {
            _copying.Remove(order.Volumes[0].Name);
            if (!IsAnswered(order) || !_orders!.Followed.Any(now => now.Volumes.Equals(order.Volumes))
                || order.Volumes.Any(IsPromoted))
                return;
            foreach (var volume in order.Volumes)
            {
                Pool.Known.Add(volume.Name);
                Pool.Copies[volume.Name] = new(volume.Epoch, snapshot, asked.ClusterMs);
                _received[volume.Name] = (asked, order.Handover);
            }
        });
    }

    private bool IsPromoted(OrderedVolume volume) =>
        Pool.Copies.GetValueOrDefault(volume.Name) is { IsPromoted: true } copy && copy.Epoch == volume.Epoch;

    private bool IsAnswered(StandbyOrder order) => agent.Machine is { IsDiskFull: false, AreCopiesStuck: false }
        && agent.Cluster.Network.ReachBoth(agent.NodeId, order.PeerId)
        && agent.Cluster.Machine(order.PeerId) is { Agent: { IsPaused: false } other } owner
        && other.Copies.OwnedFor(agent.NodeId, order) is not null
        && order.Volumes.All(volume => owner.Pool.TrySettle(volume.Name, volume.Arrival));
}
