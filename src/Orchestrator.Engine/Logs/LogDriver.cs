namespace Orchestrator.Engine.Logs;

/// <summary>Tells where a copy of each line of a container goes.</summary>
/// <param name="Name">The name by which users know the container.</param>
/// <param name="Facility">The number of a facility of syslog.</param>
public sealed record LogDriver(LogReceiver Receiver, string Name, string Tag, int Facility, bool IsRfc3164);
