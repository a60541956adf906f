namespace Orchestrator.Setup;

/// <summary>Reports that this machine cannot be set up as asked. Users see the message.</summary>
public sealed class SetupException(string message) : Exception(message);
