using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

internal static class SizeChanges
{
    /// <summary>Services and nodes that are gone meanwhile are skipped.</summary>
    public static Refusal? Note(Draft draft, NoteSizes note)
    {
        foreach (var (id, bytes) in note.Services)
            if (draft.Service(id) is { } service)
                Resize(draft, service, bytes);
        foreach (var (id, bytes) in note.FreeDisks)
            Change(draft, id, room => room.FreeDiskBytes = bytes);
        foreach (var (id, lacks) in note.Shortages)
            Change(draft, id, room => room.LacksMemory = lacks);
        Change(draft, note.RelievedNodeId, room => (room.LacksMemory, room.RelievedMs) = (false, draft.NowMs));
        return null;
    }

    // Each replica carries the size, so that the sum of a node follows from its own replicas.
    private static void Resize(Draft draft, Service service, long bytes)
    {
        var size = bytes > 0 ? new ServiceSize { Bytes = bytes, AtMs = draft.NowMs } : null;
        draft.Put(new Service(service) { Size = size });
        foreach (var replica in draft.ReplicasOf(service.Id).All.Where(each => each.IsLive() && each.IsPlaced()))
        {
            var next = replica.Copy();
            next.SizeBytes = bytes;
            draft.Put(next);
        }
    }

    private static void Change(Draft draft, string nodeId, Action<NodeRoom> change)
    {
        if (draft.Node(nodeId)?.Clone() is not { } node)
            return;
        change(node.Room ??= new NodeRoom());
        draft.Put(node);
    }
}
