using System.Collections.Concurrent;
using Orchestrator.Agent.Replicas;
using Orchestrator.Linux;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ReplicaHooksTests
{
    private readonly ConcurrentQueue<string> _begun = new ConcurrentQueue<string>();
    private readonly EndingMachine _machine;

    public ReplicaHooksTests() => _machine = new EndingMachine(int.MaxValue) { Hooks = RunAsync };

    [Fact]
    public async Task A_failed_hook_ends_its_list_and_fails_the_replica_after_its_stop()
    {
        var final = await EndAsync(ReplicaState.Starting, "first fail never", "last", _ => Task.CompletedTask);

        Assert.Equal(["first", "fail", "last"], _begun);
        Assert.Equal((ReplicaState.Failed, "post_start[1] ended with 1"), (final.State, final.Message));
    }

    [Theory]
    [InlineData(false, ReplicaState.Shutdown)]
    [InlineData(true, ReplicaState.Orphaned)]
    public async Task A_hook_that_hangs_delays_no_stop(bool isFenced, ReplicaState state)
    {
        var final = await EndAsync(ReplicaState.Starting, "hang", "last", async runner =>
        {
            await Wait.UntilAsync(() => !_begun.IsEmpty);
            Stop(runner, isFenced);
        });

        Assert.Equal(state, final.State);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_program_gets_its_whole_grace_period_unless_its_lease_ends(bool isFenced)
    {
        await EndAsync(ReplicaState.Running, "never", "hang", runner => Task.Run(() => Stop(runner, isFenced)));

        Assert.Equal(["hang"], _begun);
        Assert.Equal(isFenced, _machine.Grace < TimeSpan.FromMilliseconds(200));
    }

    private static void Stop(ReplicaRunner runner, bool isFenced)
    {
        if (isFenced)
            runner.Fence();
        else
            runner.Update(new Assignment(runner.Assignment) { Desired = DesiredState.DesiredShutdown });
    }

    private static IEnumerable<Hook> HooksOf(string names) =>
        names.Split(' ').Select(name => new Hook { Command = { name } });

    private async Task<string?> RunAsync(Hook hook, CancellationToken cancellation)
    {
        _begun.Enqueue(hook.Command[0]);
        await Task.Delay(hook.Command[0] == "hang" ? Timeout.Infinite : 0, cancellation);
        return hook.Command[0] == "fail" ? "ended with 1" : null;
    }

    private async Task<Observed> EndAsync(
        ReplicaState state, string postStart, string preStop, Func<ReplicaRunner, Task> meanwhile)
    {
        var container = new ContainerSpec
        {
            PostStart = { HooksOf(postStart) }, PreStop = { HooksOf(preStop) }, StopGracePeriodMs = 200,
        };
        var assignment = new Assignment { ReplicaId = _machine.Id, Spec = new ServiceSpec { Container = container } };
        var (record, time) = (new ReplicaRecord(assignment, new Observed { State = state }), BootTime.Provider);
        using var runner = new ReplicaRunner(_machine, time, new FileTurns(() => [], time), record);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var loop = runner.RunAsync(stop.Token);
        await meanwhile(runner);
        var final = await _machine.Final.WaitAsync(Wait.Limit, stop.Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
        return final;
    }
}
