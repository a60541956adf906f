using Orchestrator.Model;
using Orchestrator.Model.Fencing;

namespace Orchestrator.Agent.Standbys;

/// <summary>Decides when this standby extends the leases of owners, and answers the leader's recalls. The leader gives
/// up an owner's replicas only after that answer, so an extension cannot lead to two writers.</summary>
/// <param name="clocks">Returns the time of this machine, and a time that the cluster has surely reached.</param>
/// <param name="unconfirmedMs">Returns how long this node has reached no server.</param>
internal sealed class LeaseGrants(Func<AnswerTime> clocks, Func<long> unconfirmedMs)
{
    // A heartbeat is confirmed with the answer to the next one. The shortest lease leaves enough time after this.
    private const long CutOffMs = 4000;


    private readonly Lock _lock = new Lock();
    private readonly Dictionary<LeaseRecall, LeaseRecall> _answers = [];

    // The leader cannot have given up the owners of these volumes, because it has had no answer since their extension.
    // So a server that returns only for a moment does not end their leases.
    private readonly HashSet<string> _extended = [];
    private StandbyOrders _orders = new StandbyOrders();

    // An earlier agent may have extended a lease until this one started. No file can disprove that, because the
    // disk may have been rolled back.
    private long _grantedMs = clocks().OwnMs;

    public bool IsCutOff => unconfirmedMs() >= CutOffMs;

    public void Apply(StandbyOrders orders)
    {
        lock (_lock)
        {
            _orders = orders;
            foreach (var ended in _answers.Keys.Except(orders.Recalls).ToList())
                _answers.Remove(ended);
        }
    }

    /// <summary>Returns whether the owner's lease begins anew with its last answer, which this node must have read.
    /// </summary>
    public bool TryGrant(StandbyOrder order)
    {
        lock (_lock)
        {
            if (!MayGrant(order))
                return false;
            _grantedMs = clocks().OwnMs;
            _extended.UnionWith(order.Volumes.Select(volume => volume.Name));
            return true;
        }
    }

    /// <summary>Returns the recalls after which the last extension is over.</summary>
    public IReadOnlyList<LeaseRecall> Answers()
    {
        lock (_lock)
        {
            var now = clocks();
            var ageMs = now.OwnMs - _grantedMs;
            foreach (var recall in _orders.Recalls.Where(recall => ageMs >= recall.WaitMs && now.ClusterMs > 0))
                _answers.TryAdd(recall, new LeaseRecall(recall) { ExtendedMs = now.ClusterMs - ageMs });
            _extended.ExceptWith(_answers.Keys.Select(recall => recall.Volume));
            return [.. _orders.Recalls.Where(_answers.ContainsKey).Select(recall => _answers[recall])];
        }
    }

    private bool MayGrant(StandbyOrder order) => IsCutOff
        && _orders.Followed.Any(now =>
            now.ExtendsLease && now.PeerId == order.PeerId && now.Volumes.Equals(order.Volumes))
        && !_orders.Recalls.Any(recall =>
            !_extended.Contains(recall.Volume) && order.Volumes.Any(volume => volume.Name == recall.Volume));
}
