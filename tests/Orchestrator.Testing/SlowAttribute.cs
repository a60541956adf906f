using Xunit.v3;

namespace Orchestrator.Testing;

/// <summary>Moves tests from the gate into a slow part.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SlowAttribute(Part part) : Attribute, ITraitAttribute
{
    public Part Part => part;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() =>
        [new("Part", part.ToString().ToLowerInvariant())];
}
