using System.Globalization;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Room on a node that is being made for a replica.</summary>
/// <param name="Node">The node that gets the room.</param>
/// <param name="Victims">The replicas that are stopped to make the room. The list is empty if replicas that stop anyway
/// leave enough room.</param>
/// <param name="Highest">The highest priority of the victims.</param>
/// <param name="Left">The share of the node's resources that then remains free, in thousandths.</param>
internal sealed record MadeRoom(Node Node, IReadOnlyList<Replica> Victims, int Highest, long Left);

/// <summary>Makes room for a replica that found no node, by stopping replicas of a clearly lower priority. It chooses
/// the lowest priorities and as few replicas as possible, and respects <c>x-orc-min-available</c> of their services.
/// The waiting replica is placed when they have ended.</summary>
/// <param name="state">The state of the cluster.</param>
/// <param name="scheduler">The scheduler, which has already placed other replicas of this reconciliation.</param>
/// <param name="leaving">Ids of the replicas that this reconciliation stops. The caller adds more while this object is
/// used.</param>
/// <param name="rolledBack">Ids of the services that this reconciliation returns to an earlier version. Their replicas
/// stay, because the earlier version may have another priority.</param>
internal sealed class Preemption(
    ClusterState state, Scheduler scheduler, IReadOnlySet<string> leaving, ICollection<string> rolledBack)
{
    /// <summary>A replica is stopped only to make room for one whose priority is higher by at least this much.
    /// Otherwise two replicas could stop each other in turn.</summary>
    public const int Margin = 10;

    private readonly Dictionary<string, int> _spare = new(StringComparer.Ordinal);

    /// <summary>Returns whether a service may stop others. All services of real stacks may stop previews.</summary>
    public static bool IsOpenTo(ClusterState state, string serviceId, ServiceSpec spec) => spec.Preempts
        || (!PreviewNames.IsPreview(ServiceIds.StackOf(serviceId)) && state.Stacks.Keys.Any(PreviewNames.IsPreview));

    /// <summary>Returns whether the replica's priority is low enough to be stopped for the service.</summary>
    public static bool IsBelow(ClusterState state, Replica replica, string serviceId, ServiceSpec spec) =>
        PreviewNames.IsPreview(replica.Stack) ? !PreviewNames.IsPreview(ServiceIds.StackOf(serviceId))
        : spec.Preempts && state.Services.GetValueOrDefault(replica.ServiceId)?.Spec.Priority <= spec.Priority - Margin;

    /// <summary>Finds a node on which room can be made, and reserves this room for the replica. The caller must stop
    /// the replicas in <see cref="MadeRoom.Victims"/>. Returns null if no node can make room.</summary>
    public MadeRoom? MakeRoom(string serviceId, ServiceSpec spec, Node? only, IEnumerable<Filter> more)
    {
        _spare.Clear();
        var placing = new Placing(scheduler, serviceId, spec, more);
        var best = (only is null ? state.Nodes.Values : [only]).Select(n => On(n, placing)).OfType<MadeRoom>()
            .OrderBy(r => placing.Fails(scheduler.CandidateOf(r.Node))).ThenBy(r => r.Highest).ThenBy(r => r.Victims.Count).ThenBy(r => r.Left).ThenBy(r => r.Node.Id, StringComparer.Ordinal).FirstOrDefault();
        if (best is not null)
            scheduler.Claim(placing, best.Node);
        return best;
    }

    /// <summary>Returns how this node could make room for one more replica. Returns null if it cannot.</summary>
    public MadeRoom? On(Node node, Placing placing)
    {
        var now = scheduler.CandidateOf(node);
        if (!now.TakesReplicas || (!placing.Spec.Preempts && !HasPreviews(node)))
            return null;
        var live = state.ReplicasOn(node.Id).All.Values.Where(r => r.IsLive()).ToLookup(r => r.Desired == DesiredState.DesiredShutdown || leaving.Contains(r.Id));
        var later = now.Without(live[true]);
        if (placing.Refusal(later) is null)
            return new(node, [], int.MinValue, later.Rank.FreeShare);
        var lower = WithinBudgets([.. live[false].Where(r => MayStop(r, placing))]);
        if (lower.Count == 0 || placing.Refusal(later.Without(lower)) is not null)
            return null;
        var victims = Fewest(lower, some => placing.Refusal(later.Without(some)) is null);
        return new(node, victims, victims.Max(PriorityOf), later.Without(victims).Rank.FreeShare);
    }

    /// <summary>Returns a list of names for users, such as "shop/batch.3, shop/batch.4".</summary>
    public static string Names(IEnumerable<Replica> victims) =>
        string.Join(", ", victims.Select(v => string.Create(CultureInfo.InvariantCulture, $"{v.Stack}/{v.Service}.{v.Slot}")));

    private List<Replica> Fewest(List<Replica> lower, Func<IEnumerable<Replica>, bool> fits)
    {
        var victims = lower.ToList();
        // At first, the list has all replicas with a lower priority. Spare those that need not stop. The highest
        // priority is spared first, and then the smallest reservation.
        foreach (var spared in lower.OrderByDescending(PriorityOf).ThenBy(Size).ThenBy(r => r.Id, StringComparer.Ordinal))
            if (fits(victims.Where(v => v != spared)))
                victims.Remove(spared);
        var highest = victims.Max(PriorityOf);
        var alone = lower.Where(r => PriorityOf(r) <= highest).OrderBy(PriorityOf).ThenBy(Size).ThenBy(r => r.Id, StringComparer.Ordinal).FirstOrDefault(r => fits([r]));
        return alone is null ? victims : [alone];
    }

    private List<Replica> WithinBudgets(List<Replica> replicas)
    {
        if (replicas.TrueForAll(r => state.Services[r.ServiceId].Spec.MinAvailable == 0))
            return replicas;
        return [.. replicas.GroupBy(r => r.ServiceId, StringComparer.Ordinal).SelectMany(g => g.OrderByDescending(r => r.Slot).Take(Math.Max(0, Spare(g.Key))))];
    }

    private int Spare(string serviceId)
    {
        if (!_spare.TryGetValue(serviceId, out var spare))
            _spare[serviceId] = spare = DisruptionBudget.Spare(state, state.Services[serviceId], leaving);
        return spare;
    }

    public bool HasPreviews(Node node) =>
        state.ReplicasOn(node.Id).All.Values.Any(r => r.IsLive() && PreviewNames.IsPreview(r.Stack));

    private bool MayStop(Replica replica, Placing placing) => IsBelow(state, replica, placing.ServiceId, placing.Spec)
        && !IsNew(replica) && !IsInReplacement(replica) && !rolledBack.Contains(replica.ServiceId)
        && !IsNeeded(replica, placing) && (!replica.MayBeImporting() || PreviewNames.IsPreview(replica.Stack));

    /// <summary>Returns whether the last change created the replica. Such a replica is not stopped yet, because
    /// otherwise the cluster could create and stop it again and again.</summary>
    private bool IsNew(Replica replica) => replica.CreatedRevision == state.Revision;

    /// <summary>Returns whether the slot has another live replica. One of the two is about to stop anyway. If the other
    /// one were stopped as well, the slot would have none.</summary>
    private bool IsInReplacement(Replica replica) =>
        state.ReplicasOf(replica.ServiceId).Slot(replica.Slot).All.Any(r => r.Id != replica.Id && r.IsLive());

    // Returns whether the replica that needs room depends on this one, or must run beside it. Then stopping this one
    // would not help.
    private bool IsNeeded(Replica replica, Placing placing) => replica.Stack == state.Services[placing.ServiceId].Stack
        && (placing.Spec.Affinity.Contains(replica.Service) || placing.Spec.DependsOn.Any(d => d.Service == replica.Service));

    private int PriorityOf(Replica replica) => state.Services[replica.ServiceId].Spec.Priority;

    private static (long, long) Size(Replica replica) => (replica.Spec.Reservations?.MemoryBytes ?? 0, replica.Spec.Reservations?.NanoCpus ?? 0);
}
