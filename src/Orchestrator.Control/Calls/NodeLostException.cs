namespace Orchestrator.Control.Calls;

/// <summary>A stream to an agent has broken. Its message is for users, and that of the cause is not.</summary>
internal sealed class NodeLostException(string hostname, Exception? cause = null)
    : IOException($"the connection to node {hostname} was lost", cause);
