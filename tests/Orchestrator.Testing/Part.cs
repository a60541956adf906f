namespace Orchestrator.Testing;

/// <summary>The slow parts, which <c>make test-slow PART=...</c> runs. CONTRIBUTING.md describes them.</summary>
public enum Part
{
    Shipped,
    Cluster,
    Manual,
    Store,
    Search,
    Data,
    Weather,
    Peers,
    Release,
    Arm,
    Examples,
    Recipes,
}
