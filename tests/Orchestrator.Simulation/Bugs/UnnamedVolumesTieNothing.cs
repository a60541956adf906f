using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A replica leaves its anonymous volume, as in release 0.7.0.</summary>
internal sealed class UnnamedVolumesTieNothing : Rules
{
    public override ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) =>
        base.Reconcile(state.WithServices(spec => spec.Container.UnnamedVolumes.Clear()), nowMs, seed);
}
