using System.Collections.Immutable;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Placement;

/// <summary>Knows which replicas have which GPUs of a node. A GPU is a position in the node's list.</summary>
internal sealed class GpuHolds
{
    private const long MaxPositions = 1024;

    private readonly NodeDescription _node;
    private readonly ImmutableList<Replica> _holders;

    public GpuHolds(NodeDescription node, IEnumerable<Replica> live) =>
        (_node, _holders) = (node, [.. live.Where(replica => replica.Spec.ChosenGpus() > 0)]);

    public GpuHolds With(Replica replica) => new GpuHolds(_node, _holders.Add(replica));

    public GpuHolds Without(IEnumerable<Replica> ended) =>
        new GpuHolds(_node, _holders.Where(holder => ended.All(each => each.Id != holder.Id)));

    /// <summary>Returns free GPUs first, and then those that only the same stack uses, or null if they are too few.
    /// </summary>
    public int[]? Choose(ServiceSpec spec, string stack)
    {
        var users = _holders.SelectMany(holder => holder.Gpus, (holder, gpu) => (holder, gpu))
            .ToLookup(each => each.gpu, each => each.holder);
        bool MayShare(Replica other) => other.Stack == stack && other.Spec.ReservedGpus() + spec.ReservedGpus() == 0;
        var shared = users.Where(gpu => gpu.All(MayShare)).OrderBy(gpu => gpu.Count()).ThenBy(gpu => gpu.Key);
        var usable = FindFree().Concat(shared.Select(gpu => gpu.Key)).Where(gpu => HasDriver(gpu, spec)).ToList();
        return usable.Count >= spec.ChosenGpus() ? [.. usable.Take((int)spec.ChosenGpus())] : null;
    }

    /// <summary>Returns the number of GPUs that a replica would have to share.</summary>
    public int CountShared(ServiceSpec spec) =>
        (int)Math.Max(0, spec.ChosenGpus() - FindFree().Count(gpu => HasDriver(gpu, spec)));

    // A replica from before format level 8 has only a number of GPUs.
    private IEnumerable<int> FindFree() => Enumerable
        .Range(0, (int)Math.Min(MaxPositions, _node.GenericResources.GetValueOrDefault(GpuAsks.Resource)))
        .Except(_holders.SelectMany(holder => holder.Gpus))
        .SkipLast((int)_holders.Where(each => each.Gpus.Count == 0).Sum(each => each.Spec.ChosenGpus()));

    private bool HasDriver(int gpu, ServiceSpec spec) => _node.Gpus.Count == 0
        || _node.Gpus[gpu % _node.Gpus.Count].StartsWith(spec.Container.GpuDriver, StringComparison.Ordinal);
}
