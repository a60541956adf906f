namespace Orchestrator.Model.Placement;

/// <summary>Carries the GPUs that the schedulers of a round have chosen to its operations. A choice depends on the
/// earlier ones, so it cannot be made again when the operations are applied in another order.</summary>
internal sealed class GpuChoices
{
    private readonly Dictionary<(string ServiceId, string NodeId), Stack<int[]>> _chosen = [];

    public void Add(string serviceId, string nodeId, int[] gpus) =>
        (_chosen[(serviceId, nodeId)] = _chosen.GetValueOrDefault((serviceId, nodeId)) ?? []).Push(gpus);

    /// <summary>Takes the newest choice, because earlier ones may be those of trials.</summary>
    public int[] Take(string serviceId, string nodeId) =>
        _chosen.Count > 0 && _chosen.GetValueOrDefault((serviceId, nodeId))?.TryPop(out var gpus) == true ? gpus : [];
}
