using Xunit;

namespace Orchestrator.Integration;

/// <summary>A test on the shared cluster. It finds the cluster healthy and empty, whatever earlier tests did.</summary>
[Collection(LabDefinition.Name)]
public abstract class LabTest : IAsyncLifetime
{
    private SharedLab? _shared;

    /// <summary>A name for a stack that no other test uses.</summary>
    protected string Name { get; } = $"t{Guid.NewGuid():N}"[..8];

    /// <summary>A port that no other test publishes.</summary>
    protected int Port { get; } = TestPorts.Next();

    public async ValueTask InitializeAsync()
    {
        Lab.NeedsRoot();
        _shared = new SharedLab((await TestContext.Current.GetFixture<Lab>())!);
        await _shared.BeginTestAsync();
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (_shared is not null)
            await _shared.EndTestAsync();
    }
}
