using Orchestrator.Model.Isolating;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>Tells which nodes copy the data of a preview.</summary>
/// <param name="Obstacle">The reason why no copy can begin now, or null.</param>
public sealed record CopyPlan(IReadOnlyList<CopyStep> Steps, string? Obstacle = null)
{
    /// <summary>True if the obstacle does not go away by itself.</summary>
    public bool IsHopeless { get; init; }

    public static CopyPlan Create(ClusterState state, Stack preview)
    {
        var sources = new List<CopySource>();
        foreach (var wanted in preview.PreviewData.Volumes)
        {
            if (FindCopy(state, wanted) is not { } copy)
                return Hopeless($"the parent no longer has volume {wanted.Source}");
            if (FindDelay(state, state.Volumes[wanted.Source], copy) is { } delay)
                return new CopyPlan([], delay);
            sources.Add(new CopySource(wanted, copy));
        }
        return Divide(state, StackDemands.Raise(state, preview.Spec), sources);
    }

    /// <summary>Returns whether the parent still uses the files that were copied.</summary>
    public bool IsCurrent(ClusterState state) => Steps.SelectMany(step => step.Sources).All(source =>
        FindCopy(state, source.Wanted) is { } now
        && (now.NodeId, now.Arrival) == (source.Copy.NodeId, source.Copy.Arrival));

    internal static bool HasData(VolumeCopy copy) =>
        copy is { Filled: true, LeftBehind: false, Kind: PathKind.PathLocal };

    internal static bool Suits(ClusterState state, Node? node, IEnumerable<ServiceSpec> users) =>
        node is { Availability: Availability.Active } && IsReady(node)
        && users.All(user => NodeRules.Suits(user, node, state.Cluster) && NodeOffers.Offers(node, user));

    private static VolumeCopy? FindCopy(ClusterState state, PreviewVolume wanted) =>
        state.Volumes.GetValueOrDefault(wanted.Source)?.Copies.Where(HasData)
            .MinBy(copy => (!copy.IsOf(wanted.SourceServiceId, wanted.SourceSlot), copy.Users.Count == 0));

    private static string? FindDelay(ClusterState state, Volume volume, VolumeCopy copy)
    {
        var node = state.Nodes.GetValueOrDefault(copy.NodeId);
        if (node is null || !IsReady(node))
            return $"volume {volume.Name} is on {node?.Hostname ?? copy.RemovedNode}, which is down";
        return copy.Held.Length > 0 ? $"volume {volume.Name} {copy.Held}"
            : DataRules.WhyNotStart(state, volume, copy)?.Problem;
    }

    private static CopyPlan Divide(ClusterState state, StackSpec spec, List<CopySource> sources)
    {
        var groups = StandbyGroups.Of(state).Where(group => group.Policy is not null).ToList();
        var parts = sources.GroupBy(s => (s.Copy.NodeId, Group: groups.FindIndex(g => g.Has(s.Wanted.Source))))
            .Select(part => (part.Key, Sources: part.ToList(), Users: UsersOf(spec, part))).ToList();
        var steps = new List<CopyStep>();
        foreach (var ((ownerId, index), own, users) in parts)
        {
            // A service needs all its volumes on one node, also if the parent has them on several.
            var tied = parts.Select((part, i) => (part.Users, Step: steps.ElementAtOrDefault(i)))
                .Where(other => other.Users.Intersect(users).Any()).ToList();
            var (owner, group) = (state.Nodes[ownerId], groups.ElementAtOrDefault(index));
            bool Suits(Node? node) => CopyPlan.Suits(state, node, tied.SelectMany(other => other.Users));
            var target = tied.Select(other => other.Step?.Target).FirstOrDefault(node => node is not null)
                ?? (Suits(owner) ? owner : state.Nodes.Values.Where(Suits).MinBy(n => state.ReplicasOn(n.Id).Live));
            if (target is null)
                return Hopeless($"no node may run {string.Join(" and ", users.Select(user => user.Name))}");
            steps.Add(new CopyStep(owner, own, target, tied.Count <= 1 && Suits(group?.Standby) ? group : null));
        }
        return new CopyPlan(steps);
    }

    private static List<ServiceSpec> UsersOf(StackSpec spec, IEnumerable<CopySource> sources) =>
    [
        .. spec.Services.Where(service => sources.Any(source =>
            VolumeNames.MountsOf(spec.Name, service, source.Wanted.SourceSlot, source.Wanted.Name).Any())),
    ];

    private static bool IsReady(Node node) => node.Status == NodeStatus.NodeReady;

    private static CopyPlan Hopeless(string obstacle) => new CopyPlan([], obstacle) { IsHopeless = true };
}
