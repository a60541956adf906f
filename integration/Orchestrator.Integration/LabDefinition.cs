using Xunit;

namespace Orchestrator.Integration;

/// <summary>The tests that share a cluster. Nothing runs beside them, because some use short timers.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class LabDefinition : ICollectionFixture<Lab>
{
    public const string Name = "lab";
}
