using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Reconciling;

/// <summary>Judges the replacements that <see cref="Rescues"/> starts for a service with several replicas. Such a spare
/// takes over only when the silent node is down, so a dropout stops nothing.</summary>
internal static class Spares
{
    // Most dropouts end just after they were noticed.
    private const long StartDelayMs = 2000;

    // A node that has rebooted must first report that its containers are gone.
    private const long ReportMs = 3000;

    public static bool IsDue(Round round, Replica replica) => MayHaveSpare(round.State, replica) && round.IsPast(
        round.State.Nodes[replica.NodeId].SilentSinceMs + SilenceLimits.Of(round.State).SilentMs + StartDelayMs);

    /// <summary>Returns whether a replica that moves must stay, although the other one of its slot serves.</summary>
    public static bool Stays(ClusterState state, Replica old, Replica other) => old.Rebalancing
        && MayHaveSpare(state, old) && old.SpecRevision == other.SpecRevision
        && state.Nodes.GetValueOrDefault(old.NodeId) is { } node && node.Condition?.Empties != true
        && !NodeRules.MustMove(old, node, state.Services[old.ServiceId], state.Cluster)
        && (node.IsSilent() || (node.Answers() && node.Absence?.Covers(other) == true));

    /// <summary>Stops the spares of nodes that are back.</summary>
    public static void Drop(Round round)
    {
        var state = round.State;
        var needless = from id in state.Unsteady
                       let node = state.Nodes[id]
                       where node.Answers() && node.Absence is not null
                       from old in state.ReplicasOn(id).All.Values
                       where old is { Rebalancing: true, Desired: DesiredState.DesiredRunning }
                       let others = state.ReplicasOf(old.ServiceId).Slot(old.Slot).All
                           .Where(other => other.Id != old.Id && other.IsLive()).ToList()
                       where others is [var spare] && Stays(state, old, spare)
                           && round.IsPast(node.Absence.BackMs + ReportMs)
                       select new YieldReplica { ReplicaId = old.Id, Stays = true, DropsSpare = true };
        foreach (var kept in needless)
            round.Do(new Operation { YieldReplica = kept });
    }

    // An only replica gives way at once, because no other one would serve if it had ended unnoticed.
    private static bool MayHaveSpare(ClusterState state, Replica replica) => state.FormatLevel >= FormatLevel.Eighth
        && replica.IsServing() && state.Services.GetValueOrDefault(replica.ServiceId)?.Spec.Replicas > 1;

    private static bool Covers(this Absence absence, Replica replica) =>
        replica.CreatedMs >= absence.AwayMs && replica.CreatedMs <= absence.BackMs;
}
