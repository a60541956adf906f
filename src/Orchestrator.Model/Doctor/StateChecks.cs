using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Doctor;

/// <summary>Lists the problems that the state and the time show, except for those of <see cref="WorkloadChecks"/>.
/// </summary>
public static class StateChecks
{
    /// <param name="open">See <see cref="Expiries.Findings"/>.</param>
    public static IEnumerable<Finding> Of(ClusterState state, long nowMs, Func<Secret, byte[]?>? open = null) =>
    [
        .. UnclaimedReplicas.Findings(state), .. BackupChecks.Of(state, nowMs), .. RotationRules.Findings(state),
        .. Expiries.Findings(state, nowMs, open), .. ImageChecks.Of(state, nowMs), .. Orphans.Findings(state, nowMs),
        .. DataFindings.Of(state), .. PathChecks.OfExposure(state), .. Proofs.Findings(state),
        .. RouteChecks.OfClosedPorts(state, nowMs),
    ];
}
