using Orchestrator.Agent.Replicas;
using Orchestrator.Linux;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ReplicaRunnerTests
{
    /// <summary>The container ends at each point between two reads of its state. The runner must always notice
    /// it.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task A_container_that_ends_at_any_moment_is_reported(int reads)
    {
        var machine = new EndingMachine(reads);
        var assignment = new Assignment { ReplicaId = machine.Id, Spec = new() { Container = new() } };
        var running = new Observed { State = ReplicaState.Running };
        var time = BootTime.Provider;
        using var runner = new ReplicaRunner(
            machine, time, new FileTurns(() => [], time), new ReplicaRecord(assignment, running));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var loop = runner.RunAsync(stop.Token);
        machine.End();
        var final = await machine.Final.WaitAsync(Wait.Limit, stop.Token);
        Assert.Equal(ReplicaState.Complete, final.State);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }
}
