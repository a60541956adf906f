using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Servers;

/// <summary>A committed change with the state after it and its result.</summary>
/// <param name="Revision">The position in the log, which begins with 1.</param>
/// <param name="Term">The term of the leader that appended the change.</param>
/// <param name="DecidedIn">The term of the leader that decided on the change.</param>
internal sealed record LogEntry(ulong Revision, ulong Term, ulong DecidedIn, Change Change, ClusterState State, ChangeResult Result);
