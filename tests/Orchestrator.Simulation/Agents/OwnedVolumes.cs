using System.Globalization;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Model;
using Orchestrator.Model.Standbys;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Does an owner's part for volumes with a standby: it makes and counts the snapshots.</summary>
internal sealed class OwnedVolumes(SimulatedAgent agent)
{
    private readonly List<StandbyOrder> _behind = [];
    private readonly HashSet<string> _missing = [];
    private readonly Dictionary<string, long> _sentMs = [];

    private SimulatedPool Pool => agent.Machine.Pool;

    public void Apply(StandbyOrders orders) =>
        _behind.RemoveAll(old => !orders.Owned.Any(now => now.PeerId == old.PeerId && now.Volumes.Equals(old.Volumes)));

    /// <summary>Returns whether the standby has a copy with all writes before this time.</summary>
    public bool IsSent(StandbyOrder order, long sinceMs) =>
        order.Volumes.All(volume => _sentMs.GetValueOrDefault(volume.Name) >= sinceMs);

    public void NoteSent(Dictionary<string, SimulatedCopy> copies)
    {
        foreach (var (name, copy) in copies)
            _sentMs[name] = long.Parse(copy.Good.Snapshot, CultureInfo.InvariantCulture);
    }

    public void Tend(StandbyOrders orders)
    {
        _missing.Clear();
        foreach (var volume in orders.Owned.SelectMany(order => order.Volumes))
        {
            Pool.Known.Add(volume.Name);
            if (!Pool.TrySettle(volume.Name, volume.Arrival))
                _missing.Add(volume.Name);
        }
        foreach (var given in orders.HandedOver.Where(_ => agent.Cluster.KeepsData))
            if (Pool.Snapshots.TryGetValue((given.Name, given.Copy.Snapshot), out var records)
                && Pool.Copies.GetValueOrDefault(given.Name)?.Good.Epoch != given.Epoch)
                Pool.Copies[given.Name] =
                    new SimulatedCopy(new GoodCopy(given.Epoch, given.Copy.Snapshot, given.Copy.ClusterMs), records);
        foreach (var retired in orders.Retired)
            if (Pool.Files.GetValueOrDefault(retired.Name)?.Arrival == retired.Arrival
                && !agent.Machine.Uses(retired.Name))
                Pool.SetAside(retired.Name);
    }

    public void Describe(PooledVolume volume)
    {
        bool Has(StandbyOrder order) => order.Volumes.Any(own => own.Name == volume.Name);
        var order = agent.Copies.Orders.Owned.FirstOrDefault(Has);
        volume.AssignedRevision = order?.AssignedRevision ?? 0;
        if (!agent.Cluster.KeepsData)
            return;
        volume.IsBehind = _behind.Exists(Has);
        volume.Problem = order?.Volumes.Any(own => _missing.Contains(own.Name)) == true ? "the data is missing" : "";
        if (volume.HasFiles)
            (volume.Position, volume.Run) = (PositionOf(volume.Name), agent.Process);
    }

    /// <summary>Returns the copies for a standby, or null if it has shown writes that these files lack.</summary>
    public Dictionary<string, SimulatedCopy>? Take(StandbyOrder followed, SimulatedPool standby, long freshMs)
    {
        var order = agent.Copies.Orders.Owned.First(owned => owned.Volumes.Equals(followed.Volumes));
        if (!_behind.Contains(order) && order.Volumes.Any(volume => Lacks(volume, standby)))
            _behind.Add(order);
        return _behind.Exists(old => old.Volumes.Equals(order.Volumes))
            ? null
            : order.Volumes.ToDictionary(volume => volume.Name, volume => Take(volume, freshMs));
    }

    private SimulatedCopy Take(OrderedVolume volume, long freshMs)
    {
        var good = new GoodCopy(volume.Epoch, $"{agent.Cluster.Time.NowMs}", freshMs);
        if (!agent.Cluster.KeepsData)
            return new SimulatedCopy(good, []);
        var position = Pool.Positions[volume.Name] = SnapshotPositions.Advance(PositionOf(volume.Name), agent.Process);
        var records = Pool.Snapshots[(volume.Name, good.Snapshot)] = Pool.Files[volume.Name].Records;
        return new SimulatedCopy(good with { Position = position }, records);
    }

    private bool Lacks(OrderedVolume volume, SimulatedPool standby) =>
        standby.Copies.GetValueOrDefault(volume.Name)?.Good is { IsPromoted: false, Position: { } position } good
        && good.Epoch == volume.Epoch && !SnapshotPositions.Includes(PositionOf(volume.Name), position);

    private string PositionOf(string volume) => Pool.Positions.GetValueOrDefault(volume, "");
}
