using Xunit;

namespace Orchestrator.Machine;

/// <summary>A test on the shared machine. Its failure does not reach the next test.</summary>
[Collection(MachineDefinition.Name), Slow(Part.Shipped)]
public abstract class MachineTest : IAsyncLifetime
{
    public virtual ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        TestCommands.KillAll();
        if (TestOutcome.HasFailed)
            await (await TestContext.Current.GetFixture<Machine>())!.ReplaceAsync();
        else
            await CleanUpAsync();
    }

    protected virtual ValueTask CleanUpAsync() => ValueTask.CompletedTask;
}
