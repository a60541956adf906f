namespace Orchestrator.Engine;

/// <summary>The cause of a refusal, with the name or value that was refused.</summary>
public sealed record RefusalReason(RefusalCause Cause, string Subject);
