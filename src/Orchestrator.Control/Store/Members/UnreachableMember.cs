namespace Orchestrator.Control.Store.Members;

/// <summary>A member of the Raft group that does not answer this server.</summary>
public sealed record UnreachableMember(string RaftAddress, DateTimeOffset Since);
