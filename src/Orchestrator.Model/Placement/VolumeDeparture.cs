using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>Volumes that must leave a node together, because the same replicas use them.</summary>
public sealed class VolumeDeparture
{
    // Each target is asked for its free room.
    private const int MaxTargets = 8;

    private readonly ClusterState _state;
    private readonly List<DataUse> _uses;
    private readonly IReadOnlyList<VolumeDeparture> _earlier;

    /// <param name="earlier">The departures that take their room first.</param>
    internal VolumeDeparture(ClusterState state, Node from, List<DataUse> uses, IReadOnlyList<VolumeDeparture> earlier)
    {
        (_state, From, _uses, _earlier) = (state, from, uses, earlier);
        Volumes = [.. uses.Select(use => FindOutermost(use.Volume.Name)).Distinct()];
        Slots =
        [
            .. uses.Where(use => !use.IsShared).DistinctBy(use => (use.Service.Id, use.Slot))
                .Select(use => (use.Service, use.Slot)),
        ];
    }

    public Node From { get; }

    /// <summary>A path within another one is left out, because it travels with that.</summary>
    public IReadOnlyList<string> Volumes { get; }

    public IEnumerable<Service> Services => _uses.Select(use => use.Service).DistinctBy(service => service.Id);

    /// <summary>The nodes that can run all replicas, the best one first.</summary>
    public IReadOnlyList<Node> Targets => field ??= FindTargets();

    /// <summary>The reason why the volumes cannot leave, as far as the state shows it. Otherwise it is null.</summary>
    public string? Obstacle => _uses.Select(FindObstacle).FirstOrDefault(text => text is not null)
        ?? (Targets.Count > 0 ? null : $"no other node can run {string.Join(" and ", Services.Select(s => s.Id))}");

    /// <summary>The error of the last attempt, or null.</summary>
    public string? Failure => Copies.Select(copy => copy.MoveFailure).FirstOrDefault(text => text.Length > 0);

    /// <summary>The names of the volumes and the nodes about which <see cref="Choose"/> asks.</summary>
    public IEnumerable<(string Volume, string NodeId)> Questions =>
        from node in Obstacle is null ? Targets.Prepend(From) : []
        from volume in Volumes
        select (volume, node.Id);

    /// <summary>The slots that go with the volumes.</summary>
    internal IReadOnlyList<(Service Service, int Slot)> Slots { get; }

    internal IEnumerable<VolumeCopy> Copies => Volumes.Select(name => _state.Volumes[name].On(From.Id)!);

    internal IEnumerable<Replica> Replicas => Volumes
        .SelectMany(name => VolumeNames.Users(_state, From.Id, name)).DistinctBy(replica => replica.Id);

    /// <summary>Returns a text such as "volume shop_data".</summary>
    public string Describe() => string.Join(
        " and ", Volumes.Select(name => MountedData.Describe(_state.Volumes[name].PresentName())));

    public string DescribeStay(string reason) => $"{Describe()} cannot leave {From.Hostname}, because {reason}";

    /// <summary>Returns the best node whose disk has room, or else the reason why there is none.</summary>
    /// <param name="roomOf">Returns null if the node has not answered.</param>
    public (Node? To, long Bytes, string? Obstacle) Choose(Func<string, string, VolumeRoom?> roomOf)
    {
        var rooms = Questions.ToLookup(each => each.NodeId, each => roomOf(each.Volume, each.NodeId) ?? new());
        var bytes = rooms[From.Id].Sum(room => room.SizeBytes);
        string? WhyNot(Node node) => rooms[node.Id].Select(room => room.Problem.Length > 0 ? room.Problem
                : room.FreeBytes > 0 && room.FreeBytes < bytes
                    ? $"it has {Amount.Bytes(bytes)}, and {node.Hostname} has only {Amount.Bytes(room.FreeBytes)} free"
                    : null)
            .FirstOrDefault(text => text is not null);
        return Obstacle is { } obstacle ? (null, bytes, obstacle)
            : Targets.FirstOrDefault(node => WhyNot(node) is null) is { } to ? (to, bytes, null)
            : (null, bytes, WhyNot(Targets[0]));
    }

    internal Explanation Explain() => (Obstacle ?? Failure) is { } reason
        ? Explanation.DataStays(DescribeStay(reason)) : Explanation.DataMoves(Describe(), From);

    /// <summary>Returns the change that would end the move, for those who try it without any files.</summary>
    internal List<Operation> Imagine(Node to) =>
    [
        .. from name in Volumes
           where _state.Volumes[name].On(to.Id) is { LeftBehind: false }
           select new Operation { ForgetVolume = new ForgetVolume { Name = name, NodeId = to.Id } },
        .. from name in Volumes
           let release = new ReleaseVolume { Name = name, NodeId = From.Id, MovedTo = to.Id, Arrival = "imagined" }
           select new Operation { ReleaseVolume = release },
    ];

    internal bool Has(string volume) =>
        Volumes.Any(own => own == volume || (DataPaths.IsPath(own) && DataPaths.IsWithin(volume, own)));

    private string FindOutermost(string name) => !DataPaths.IsPath(name) ? name
        : JoinedPaths.RecordsAt(_state, name, withInner: false)
            .FirstOrDefault(outer => outer.On(From.Id) is { LeftBehind: false })?.Name ?? name;

    private string? FindObstacle(DataUse use) => use.Copy.Kind switch
    {
        PathKind.PathDevice => $"{use.Volume.Name} is on a block device",
        _ => DataRules.WhyNotStart(_state, use.Volume, use.Copy)?.Problem,
    };

    private List<Node> FindTargets()
    {
        var (first, ranking) = (_uses[0].Service, new Scheduler(_state));
        var placing = new Placing(ranking, first.Id, first.Spec);
        return
        [
            .. _state.Nodes.Values.Where(node => node.Id != From.Id && HasNoOtherFiles(node) && HasRestOfData(node))
                .Where(HasReadPaths).Where(CanServe).OrderBy(node => placing.RankOf(ranking.CandidateOf(node)))
                .Where(Fits).Take(MaxTargets),
        ];
    }

    private bool HasNoOtherFiles(Node node) => Volumes.Select(name => _state.Volumes[name])
        .All(volume => volume.On(node.Id) is not { LeftBehind: false } other || volume.IsStale(other));

    // A restore may have brought one volume of a slot to another node, and the rest must follow it.
    private bool HasRestOfData(Node node) => Slots.All(each =>
        VolumeNames.Local(each.Service.Stack, each.Service.Spec, each.Slot)
            .Select(name => _state.Volumes.GetValueOrDefault(name)?.Of(each.Service.Id, each.Slot))
            .All(copy => copy is not { Filled: true } || !copy.IsOnlyHere() || copy.NodeId == From.Id
                || copy.NodeId == node.Id));

    // A path that is only read does not move, and would be empty on a node without it.
    private bool HasReadPaths(Node node) => Slots.Select(each => each.Service).Distinct()
        .SelectMany(service => HeldData.Of(_state, service.Stack, service.Spec))
        .All(data => !data.NodeIds.Contains(From.Id) || data.NodeIds.Contains(node.Id));

    private bool CanServe(Node node) => _uses.FindAll(use => use.IsShared) is not [_, ..] shared
        || (node.Answers() && !node.IsDraining()
            && PrimaryPlaces.FindMisfit(_state, node, shared.ConvertAll(use => use.Service)) is null);

    // The replicas arrive together, so each one's neighbours still run on the old node.
    private bool Fits(Node node)
    {
        var scheduler = new Scheduler(_state);
        return _earlier.Where(other => other.Targets.Count > 0 && other.Targets[0].Id == node.Id).Append(this)
            .SelectMany(departure => departure.Slots).All(each =>
            {
                var spec = each.Service.Spec.Clone();
                spec.Affinity.Clear();
                return scheduler.PlaceOn(each.Service.Id, spec, node).Placed.Count > 0;
            });
    }
}
