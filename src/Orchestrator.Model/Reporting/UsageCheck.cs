using Orchestrator.Model.State;

namespace Orchestrator.Model.Reporting;

/// <summary>Limits what a node may report about load: only its own replicas, and the services whose HTTP routes it
/// answers.</summary>
public static class UsageCheck
{
    private const double RequestsMost = 1e7;

    /// <returns>The accepted part of the report.</returns>
    public static UsageReport Check(ClusterState state, string nodeId, UsageReport report, Remarks remarks) => new()
    {
        Replicas =
        {
            report.Replicas.Where(u => ObservedCheck.IsOn(state, nodeId, u.ReplicaId, remarks)).DistinctBy(u => u.ReplicaId)
                .Select(u => Check(u, remarks)),
        },
        Routes = { report.Routes.Where(r => HasRoutes(state, r.ServiceId) && IsRate(r, remarks)).DistinctBy(r => r.ServiceId) },
    };

    private static ReplicaUsage Check(ReplicaUsage use, Remarks remarks) => new()
    {
        ReplicaId = use.ReplicaId,
        NanoCpus = remarks.Within(0, MachineLimits.NanoCpus, use.NanoCpus, $"replica {use.ReplicaId}: nano_cpus"),
        MemoryBytes = remarks.Within(0, MachineLimits.Bytes, use.MemoryBytes, $"replica {use.ReplicaId}: memory_bytes"),
    };

    // Returns whether the service may have had HTTP routes. They may have been removed since the requests were counted,
    // so it is enough that the service exists.
    private static bool HasRoutes(ClusterState state, string serviceId) => state.Services.ContainsKey(serviceId);

    private static bool IsRate(RouteUsage use, Remarks remarks)
    {
        if (use.RequestsPerSecond is >= 0 and <= RequestsMost)
            return true;
        remarks.Add($"service {use.ServiceId}: the requests per second are no possible number");
        return false;
    }
}
