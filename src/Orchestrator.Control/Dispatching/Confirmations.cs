using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Dispatching;

/// <summary>Tracks the newest revision of the cluster's state whose service endpoints an agent has applied. A replica
/// that is no longer a backend may stop only when all nodes have applied this, because they would otherwise send it
/// requests.</summary>
public sealed class Confirmations
{
    private readonly Lock _lock = new();
    private readonly Queue<(ulong Revision, ulong Before)> _awaited = new();
    private ulong _told;

    /// <summary>
    /// The newest revision whose endpoints the agent has applied, or 0 if there is none. A revision without new
    /// endpoints counts as applied, because there is nothing to confirm.
    /// </summary>
    public ulong Revision
    {
        get
        {
            lock (_lock)
                return _awaited.TryPeek(out var oldest) ? oldest.Before : _told;
        }
    }

    /// <summary>Returns the newest revision that all nodes have confirmed, except for silent ones.</summary>
    public static ulong Everywhere(ClusterState state, Func<string, ulong> confirmed) => state.Nodes.Values
        .Where(n => n.Answers()).Select(n => confirmed(n.Id)).DefaultIfEmpty(ulong.MaxValue).Min();

    /// <summary>Records that all changes up to this revision that concern the agent were sent to it.</summary>
    /// <param name="revision">The revision of the state.</param>
    /// <param name="told">The changes that were sent, or null if there were none. If they contain endpoints, the agent
    /// will confirm them.</param>
    public void Tell(ulong revision, Assignments? told)
    {
        lock (_lock)
        {
            // The node uses the endpoints of the previous revision until the agent confirms this one. So the queue
            // keeps both revisions.
            if (told is not null && (told.Whole || told.PutEndpoints.Count + told.RemoveEndpoints.Count + told.ChangeBackends.Count > 0))
                _awaited.Enqueue((revision, _told));
            _told = Math.Max(_told, revision);
        }
    }

    public void Confirm(ulong revision)
    {
        lock (_lock)
            while (_awaited.TryPeek(out var oldest) && oldest.Revision <= revision)
                _awaited.Dequeue();
    }
}
