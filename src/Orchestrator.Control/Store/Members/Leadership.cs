namespace Orchestrator.Control.Store.Members;

/// <summary>
/// A period in which this server is the leader. When it ends, <paramref name="Lost"/> is cancelled, but a paused
/// process notices this too late. So each change that the leader makes by itself carries <paramref name="Term"/>, and
/// the servers refuse it in a later term.
/// </summary>
public sealed record Leadership(ulong Term, CancellationToken Lost);
