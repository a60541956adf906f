using Orchestrator.Model.State;

namespace Orchestrator.Model.Replicas;

/// <summary>Records which nodes pull the images of new replicas. During an update, the old replica runs until the image
/// of the new one is pulled. Only then is the new replica placed on a node.</summary>
internal static class Preparations
{
    public static Refusal? Choose(Draft draft, PrepareReplica prepare)
    {
        if (draft.Replica(prepare.ReplicaId) is not { } replica)
            return Refuse.NotFound($"replica {prepare.ReplicaId}: there is no such replica");
        if (prepare.Preparation is null)
            return Refuse.Invalid($"replica {replica.Id}: the change does not say on which node its image is pulled");
        if (!replica.IsPreparing())
            return Refuse.Conflict(
                $"replica {replica.Id}: it has a node or has ended, or does not wait for its image");
        if (prepare.Preparation.NodeId.Length > 0 && draft.Node(prepare.Preparation.NodeId) is null)
            return Refuse.NotFound($"replica {replica.Id}: there is no node {prepare.Preparation.NodeId}");
        var next = replica.Copy();
        next.Preparation = At(draft, prepare.Preparation);
        draft.Put(next);
        return null;
    }

    /// <summary>Returns a record of the node that was chosen to pull the image, with the revision of this change. The
    /// agent's report must contain this revision, so that reports on earlier choices can be ignored.</summary>
    public static Preparation At(Draft draft, Preparation chosen) => new() { NodeId = chosen.NodeId, Done = chosen.Done, Revision = draft.Revision };

    /// <summary>Applies an agent's report on the pull of an image. Late and repeated reports are ignored. If the pull
    /// failed, the replica is recorded as failed on that node, so that the scheduler chooses another one.</summary>
    public static Refusal? Report(Draft draft, SetPrepared report)
    {
        if (draft.Replica(report.ReplicaId) is not { Preparation.Done: false } replica || !replica.IsPreparing()
            || replica.Preparation.NodeId != report.NodeId || replica.Preparation.Revision != report.Revision || draft.Node(report.NodeId) is not { } node)
            return null;
        var next = replica.Copy();
        if (report.Error.Length == 0)
            next.Preparation = new() { NodeId = node.Id, Done = true, Revision = report.Revision };
        else
        {
            next.NodeId = node.Id;
            (next.Message, next.Reason) = ("", ReplicaReason.None);
            next.Observed = new() { State = ReplicaState.Rejected, Message = report.Error, FinishedMs = draft.NowMs };
        }
        draft.Put(next);
        return null;
    }
}
