namespace Orchestrator.Control;

/// <summary>The server cannot start with its options. The message is for people.</summary>
public sealed class ServerStartException(string message) : Exception(message);
