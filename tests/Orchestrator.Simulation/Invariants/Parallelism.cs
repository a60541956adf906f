using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Invariants;

/// <summary>An update takes down at most <c>parallelism</c> slots at once. A slot counts until the new version has run
/// or failed there.</summary>
internal sealed class Parallelism(SimulatedCluster cluster) : Invariant(cluster)
{
    // The revision of the update that has stopped each replica.
    private readonly Dictionary<string, ulong> _stoppedFor = [];

    public override void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var stopped in UpdateSteps.FindStopped(state, result).GroupBy(replica => replica.ServiceId))
        {
            var service = state.Services[stopped.Key];
            var down = stopped.Select(replica => replica.Slot).Union(FindDown(state, service)).ToList();
            if (down.Count > LimitOf(state, service))
                throw Violation($"the update of {service.Id} takes down the slots {string.Join(", ", down)} at once");
            foreach (var replica in stopped)
                _stoppedFor[replica.Id] = service.SpecRevision;
        }
    }

    private static int LimitOf(ClusterState state, Service service) => service.PolicyOfRollout() switch
    {
        _ when service.Spec.StableIdentity => 1,
        { HasParallelism: true, Parallelism: var written } => written == 0 ? int.MaxValue : written,
        var policy => Math.Max(1, ((AskedSlots.Of(state, service).Count * policy.ParallelismPercent) + 99) / 100),
    };

    private IEnumerable<int> FindDown(ClusterState state, Service service) =>
        from number in AskedSlots.Of(state, service).All
        let slot = state.ReplicasOf(service.Id).Slot(number).All
        where slot.Any(old => _stoppedFor.GetValueOrDefault(old.Id) == service.SpecRevision)
        where !slot.Any(replica => replica.IsServing()
            || (replica.SpecRevision == service.SpecRevision && (replica.RunningMs > 0 || !replica.IsLive())))
        select number;
}
