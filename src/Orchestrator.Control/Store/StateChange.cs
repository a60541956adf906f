using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// The changes of one log entry in order, including refused ones, and the state after them. <paramref name="Resync"/>
/// is true if the reader was too slow, or after a snapshot from the leader. Then the changes up to
/// <paramref name="Revision"/> are missing, and the reader must compare its own data with the state.
/// </summary>
public sealed record StateChange(ulong Revision, ClusterState State, IReadOnlyList<Change> Changes, bool Resync);
