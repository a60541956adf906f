using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>The data with which the scheduler places replicas of one service: its rules, and the number of its replicas
/// on each node.</summary>
/// <param name="scheduler">The scheduler that places the replicas.</param>
/// <param name="serviceId">The service.</param>
/// <param name="spec">The spec by which the replicas are placed.</param>
/// <param name="more">Further rules for a single replica.</param>
internal sealed class Placing(Scheduler scheduler, string serviceId, ServiceSpec spec, params IEnumerable<Filter> more)
{
    private readonly IReadOnlyList<Filter> _ofNode =
    [
        .. Filter.Of(spec, ServiceIds.StackOf(serviceId))
            .Where(filter => filter != Filter.NotDrained || !more.Contains(Filter.EvenIfDrained)),
        .. scheduler.Networks.FiltersOf(serviceId, spec),
    ];
    private readonly IReadOnlyList<Filter> _ofNeighbours =
    [
        .. Filter.OfRestore(scheduler.State, serviceId),
        .. IsolationPlaces.FiltersOf(scheduler.State, serviceId, spec),
        .. Neighbours.FiltersOf(serviceId, spec, scheduler), .. more,
        .. scheduler.Kept?.FiltersOf(serviceId, spec) ?? [],
    ];

    private readonly List<ServiceCounts> _fellows = scheduler.CountsOfFellows(serviceId, spec);
    private readonly long _measuredBytes = scheduler.State.Services.GetValueOrDefault(serviceId).MeasuredBytes();
    private readonly long _diskLimit = spec.WritesData() ? scheduler.DiskLimit : 0;
    private readonly bool _choosesGpus = spec.ChosenGpus() > 0;

    public string ServiceId => serviceId;

    public long NowMs => scheduler.State.NowMs;

    public ServiceSpec Spec => spec;

    public ServiceCounts Counts { get; } = scheduler.CountsOf(serviceId);

    public IEnumerable<string> TakenNodes =>
        _fellows.Count == 0 ? Counts.Nodes : Counts.Nodes.Union(_fellows.SelectMany(counts => counts.Nodes));

    public bool Packs { get; } = spec.Strategy == PlacementStrategy.Binpack;

    /// <summary>True if nodes get further address ranges when they need them. A replica on one node may then use up the
    /// last range, so that another node gets none.</summary>
    public bool SharesRoom { get; } = scheduler.Networks.AnyHasShares(serviceId, spec);

    /// <summary>A text with all requirements of the service. If a node refuses one service, it refuses all services
    /// with the same text, so they need not be checked. It is null if the refusals also depend on which services run on
    /// the nodes.</summary>
    public string? ClassKey => _ofNeighbours.Count > 0
        ? null
        : string.Join('\n', [
            spec.Platform, $"{spec.Reservations}", GpuFilters.KeyOf(spec, ServiceIds.StackOf(serviceId)),
            string.Join(' ', spec.ImagePlatforms), string.Join(' ', spec.PartnerPlatforms),
            spec.HasSharedVolume() ? "nfs" : "",
            .. spec.Constraints, .. Candidate.HostPortsOf(spec).Select(p => p.ToString()),
            .. scheduler.Networks.IdsOf(serviceId, spec)]);

    public Filter? Refusal(Candidate candidate)
    {
        foreach (var filter in _ofNode)
            if (!filter.Accepts(candidate))
                return filter;
        foreach (var filter in _ofNeighbours)
            if (!filter.Accepts(candidate))
                return filter;
        return null;
    }

    public Rank RankOf(Candidate candidate) => new Rank(
        Fails(candidate), Packs ? 0 : WeightOn(candidate.Node.Id), candidate.Rank, Packs, DrawbackOf(candidate));

    public Drawback DrawbackOf(Candidate candidate) => new Drawback(
        _choosesGpus ? candidate.Gpus.CountShared(spec) : 0,
        _measuredBytes > 0 ? Math.Max(0, _measuredBytes - candidate.SpareBytes) : 0,
        candidate.Node.Room?.FreeDiskBytes is > 0 and var free && free < _diskLimit);

    /// <summary>Returns whether the node runs the service, or another member of its replicated system.</summary>
    public bool IsTaken(string nodeId) => Counts.Staying(nodeId) > 0 || CountFellows(nodeId) > 0;

    /// <summary>Returns whether replicas cannot start on the node or failed there lately, so that all other nodes come
    /// before it. It is not refused, because all nodes may have the same trouble.</summary>
    public bool Fails(Candidate candidate) =>
        !candidate.Node.IsFit() || StartFailures.ComesLast(candidate.Node, serviceId, NowMs);

    public void PlaceOn(Candidate candidate)
    {
        candidate.Place(spec, _measuredBytes);
        if (_choosesGpus && ServiceIds.StackOf(serviceId) is var stack
            && candidate.Gpus.Choose(spec, stack) is { } gpus)
        {
            candidate.Hold(new Replica { Stack = stack, Spec = spec, Gpus = { gpus } });
            scheduler.ChosenGpus?.Add(serviceId, candidate.Node.Id, gpus);
        }
        scheduler.Networks.Place(serviceId, spec, candidate);
        Counts.Add(candidate.Node.Id);
        scheduler.Moved(candidate);
    }

    private int WeightOn(string nodeId) => Counts.Weight(nodeId) + (2 * CountFellows(nodeId));

    private int CountFellows(string nodeId) => _fellows.Count == 0 ? 0 : _fellows.Sum(each => each.Staying(nodeId));
}
