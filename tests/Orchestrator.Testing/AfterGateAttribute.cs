using Xunit.v3;

namespace Orchestrator.Testing;

/// <summary>Moves tests from <c>make test</c> to <c>make test-rest</c>. CI runs both.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class AfterGateAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new KeyValuePair<string, string>("Gate", "after")];
}
