using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

internal sealed class SilenceIsLoss : Rules
{
    public override bool HasShippedTimes(ulong seed) => true;

    public override IReadOnlyList<NodeStatusChange> Statuses(
        ClusterState state, SilenceLimits limits, long nowMs, IReadOnlyList<NodeSigns> signs,
        Func<string, Silence> silenceOf) =>
        base.Statuses(state, limits with { DownMs = limits.SilentMs }, nowMs, signs, silenceOf);
}
