using Xunit.v3;

namespace Orchestrator.Integration;

/// <summary>Marks a test that waits until the cluster notices a failure, or checks that it notices none.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class DetectsFailuresAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new KeyValuePair<string, string>("Detects", "failures")];
}
