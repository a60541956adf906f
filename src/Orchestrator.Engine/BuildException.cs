namespace Orchestrator.Engine;

/// <summary>A build failed. The message has the reason, and is meant for the user.</summary>
public sealed class BuildException(string message, Exception? inner = null) : Exception(message, inner);
