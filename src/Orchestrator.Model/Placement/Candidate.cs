using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>A node and its free resources while the scheduler places several replicas. It includes the replicas that
/// the scheduler has just placed on it.</summary>
internal sealed class Candidate
{
    private readonly NodeReplicas _held;
    private List<PortSpec>? _hostPorts;
    private Dictionary<string, long>? _reservedGeneric;
    private GpuHolds? _gpus;

    public Candidate(ClusterState state, Node node)
    {
        (Node, Cluster, _held) = (node, state.Cluster, state.ReplicasOn(node.Id));
        Live = _held.Live;
        FreeNanoCpus = (node.Description?.NanoCpus ?? 0) - _held.ReservedNanoCpus;
        FreeMemoryBytes = (node.Description?.MemoryBytes ?? 0) - _held.ReservedMemoryBytes;
        SpareBytes = (node.Description?.MemoryBytes ?? 0) - _held.SizeBytes;
        Filed = Rank;
    }

    public Node Node { get; }

    public Cluster? Cluster { get; }

    public int Live { get; private set; }

    public long FreeNanoCpus { get; private set; }

    public long FreeMemoryBytes { get; private set; }

    /// <summary>The memory that the <see cref="Sizes"/> of the replicas leave. It may be negative.</summary>
    public long SpareBytes { get; private set; }

    public GpuHolds Gpus => _gpus ??= new GpuHolds(
        Node.Description ?? new NodeDescription(), _held.All.Values.Where(replica => replica.IsLive()));

    /// <summary>The replicas that the state has on this node, but that the scheduler treats as ended. So it can see how
    /// much room the node has without them.</summary>
    public IReadOnlyList<Replica> Gone { get; private set; } = [];

    public bool TakesReplicas => Node.Answers() && !Node.IsDraining();

    public NodeRank Rank => NodeRank.Of(Node, FreeNanoCpus, SpareBytes, Live);

    /// <summary>The rank under which the scheduler's sorted set stores the node. The node's real rank may have changed
    /// since, but the set can find and remove the node only by this one.</summary>
    public NodeRank Filed { get; set; }

    public void Hold(Replica replica) => _gpus = Gpus.With(replica);

    public void Place(ServiceSpec spec, long measuredBytes = 0)
    {
        Live++;
        SpareBytes -= Sizes.Of(spec, measuredBytes);
        FreeNanoCpus -= spec.Reservations?.NanoCpus ?? 0;
        FreeMemoryBytes -= spec.Reservations?.MemoryBytes ?? 0;
        // The ports and resources in use are read from the state when they are first needed. The state does not contain
        // this replica yet. So read them now, and then add those of the replica.
        if (HostPortsOf(spec).Any())
            HeldPorts().AddRange(HostPortsOf(spec));
        if (spec.Reservations?.Generic.Count > 0)
        {
            ReservedGeneric();
            Reserve(spec);
        }
    }

    /// <summary>Returns the node as it will be when these replicas have ended.</summary>
    public Candidate Without(IEnumerable<Replica> ended)
    {
        var later = (Candidate)MemberwiseClone();
        (later._hostPorts, later._reservedGeneric) = ([.. HeldPorts()], new(ReservedGeneric(), StringComparer.Ordinal));
        later.Gone = [.. Gone, .. ended];
        later._gpus = Gpus.Without(later.Gone);
        foreach (var (spec, measuredBytes) in later.Gone.Skip(Gone.Count).Select(r => (r.Spec, r.SizeBytes)))
        {
            later.Live--;
            later.SpareBytes += Sizes.Of(spec, measuredBytes);
            later.FreeNanoCpus += spec.Reservations?.NanoCpus ?? 0;
            later.FreeMemoryBytes += spec.Reservations?.MemoryBytes ?? 0;
            foreach (var port in HostPortsOf(spec))
                later._hostPorts.Remove(port);
            later.Reserve(spec, -1);
        }
        return later;
    }

    /// <summary>Reserves the replica's resources on the node again, because it keeps running. <see cref="Without"/> has
    /// left them out.</summary>
    public void Return(Replica replica)
    {
        Place(replica.Spec, replica.SizeBytes);
        Hold(replica);
        Gone = [.. Gone.Where(r => r.Id != replica.Id)];
    }

    public bool HasFreePort(PortSpec port) => !HeldPorts().Exists(held => Ports.Overlap(held, port));

    public long FreeGeneric(string name) =>
        Node.Description?.GenericResources.TryGetValue(name, out var total) == true ? total - ReservedGeneric().GetValueOrDefault(name) : 0;

    public static IEnumerable<PortSpec> HostPortsOf(ServiceSpec spec) => spec.Ports.Where(p => p.Mode == PortMode.Host && p.Published != 0);

    private List<PortSpec> HeldPorts() => _hostPorts ??= HeldSpecs.SelectMany(HostPortsOf).ToList();

    private Dictionary<string, long> ReservedGeneric()
    {
        if (_reservedGeneric is null)
        {
            _reservedGeneric = new(StringComparer.Ordinal);
            foreach (var spec in HeldSpecs)
                Reserve(spec);
        }
        return _reservedGeneric;
    }

    private IEnumerable<ServiceSpec> HeldSpecs => _held.All.Values.Where(r => r.IsLive()).Select(r => r.Spec);

    private void Reserve(ServiceSpec spec, int times = 1)
    {
        foreach (var (name, amount) in spec.Reservations?.Generic ?? [])
            _reservedGeneric![name] = _reservedGeneric.GetValueOrDefault(name) + times * amount;
    }
}
