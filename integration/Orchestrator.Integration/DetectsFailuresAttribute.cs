namespace Orchestrator.Integration;

/// <summary>Gives a <see cref="LabTest"/> the timers that ship. All other tests have long timers.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class DetectsFailuresAttribute : Attribute;
