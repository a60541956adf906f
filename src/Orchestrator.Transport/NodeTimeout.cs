namespace Orchestrator.Transport;

/// <param name="Work">The time after which the machine gives up.</param>
/// <param name="Wait">The time for which the server waits for its answer.</param>
public sealed record NodeTimeout(TimeSpan Work, TimeSpan Wait);
