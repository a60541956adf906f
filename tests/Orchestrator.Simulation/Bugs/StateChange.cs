using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>Builds states for planted bugs. No real change leads to these states.</summary>
internal static class StateChange
{
    public static ClusterState WithNodes(this ClusterState state, Action<Node> change) =>
        state.WithSnapshot(snapshot => snapshot.Nodes.ToList().ForEach(change));

    public static ClusterState WithCopies(this ClusterState state, Action<VolumeCopy> change) =>
        state.WithSnapshot(snapshot => snapshot.Volumes.SelectMany(volume => volume.Copies).ToList().ForEach(change));

    public static ClusterState WithServices(this ClusterState state, Action<ServiceSpec> change) =>
        state.WithSnapshot(snapshot => snapshot.Services.ToList().ForEach(service => change(service.Spec)));

    // A copy by hand would miss new fields, and the bug would then be found for that reason.
    private static ClusterState WithSnapshot(this ClusterState state, Action<StateSnapshot> change)
    {
        var snapshot = state.ToSnapshot().Clone();
        change(snapshot);
        return ClusterState.FromSnapshot(snapshot);
    }

    public static Replica With(Replica replica, Observed observed)
    {
        var other = replica.Clone();
        other.Observed = observed.Clone();
        return other;
    }

    public static ClusterState With(this ClusterState state, IEnumerable<Replica> replicas)
    {
        var draft = new Draft(state, state.Revision, state.Term, 0);
        foreach (var replica in replicas)
            draft.Load(replica);
        draft.Finish();
        return draft.ToState(state.Answered);
    }
}
