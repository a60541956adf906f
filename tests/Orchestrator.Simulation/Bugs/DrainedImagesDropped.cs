using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Bugs;

/// <summary>A drained node may delete an image as soon as another node is asked to fetch it.</summary>
internal sealed class DrainedImagesDropped : Rules
{
    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var (after, result) = base.Apply(state, change, revision, term, server);
        var asked = change.Operations.Select(o => o.SetCopies).OfType<SetCopies>().Where(s => s.Ask.Count > 0);
        return (result.Refusal is null ? asked.Aggregate(after, Drop) : after, result);
    }

    private static ClusterState Drop(ClusterState state, SetCopies set)
    {
        if (state.Registry.Find(set.Repository, set.Digest) is not { } manifest)
            return state;
        var next = manifest.Clone();
        next.NodeIds.Clear();
        next.NodeIds.Add(manifest.NodeIds.Where(id => CopyRules.IsLive(state.Nodes[id])));
        var repository = state.Registry.Repositories[set.Repository].Put(next);
        var draft = new Draft(state, state.Revision, state.Term, 0);
        draft.Put(state.Registry.Follow(manifest, next).Put(repository));
        draft.Finish();
        return draft.ToState(state.Answered);
    }
}
