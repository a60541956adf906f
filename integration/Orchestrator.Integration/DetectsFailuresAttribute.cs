using Xunit.v3;

namespace Orchestrator.Integration;

/// <summary>Gives a <see cref="LabTest"/> the timers that ship, and lets the gate run it with no suite beside it. All
/// other tests have long timers.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class DetectsFailuresAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new KeyValuePair<string, string>("Timers", "shipped")];
}
