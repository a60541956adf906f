namespace Orchestrator.Execution;

/// <summary>A cancellation whose message says which limit has expired, and how long it was.</summary>
public sealed class TimeLimitException(string message, Exception inner) : OperationCanceledException(message, inner);
