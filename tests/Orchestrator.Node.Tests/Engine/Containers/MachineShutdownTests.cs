using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>Tests <see cref="MachineShutdown"/> with real containers.</summary>
public sealed class MachineShutdownTests
{
    [Fact]
    public async Task Containers_stop_with_their_own_signal_and_time_and_keep_their_files()
    {
        await using var lab = await EngineLab.OpenAsync();
        var polite = await lab.StartAsync(lab.Shell(
            "trap 'echo stopped >/tmp/end; exit 3' USR1; echo up; while :; do sleep 0.05; done",
            o => o with { StopSignal = "SIGUSR1", StopGraceMs = 60_000 }));
        var deaf = await lab.StartAsync(
            lab.Shell("trap '' TERM; echo up; sleep 1000", o => o with { StopGraceMs = 100 }));
        await EngineLab.SaysAsync(polite, "up");
        await EngineLab.SaysAsync(deaf, "up");
        var next = await lab.ReopenAsync();
        Assert.Equal(TimeSpan.FromMinutes(1), next.LongestStop());

        await next.StopAllAsync().WaitAsync(TimeSpan.FromSeconds(40), TestContext.Current.CancellationToken);

        Assert.Equal([3, 137], next.Containers.Select(c => c.Record.Exit!.ExitCode).Order());
        var changes = next.Containers.Single(c => c.Id == polite.Id).ChangesDirectory;
        Assert.True(File.Exists(Path.Combine(changes, "tmp/end")));
        Assert.Equal(TimeSpan.Zero, next.LongestStop());
    }

    [Fact]
    public async Task A_program_that_a_shutdown_ends_with_0_has_not_completed()
    {
        await using var lab = await EngineLab.OpenAsync();
        var daemon = await lab.StartAsync(lab.Shell("trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done"));
        await EngineLab.SaysAsync(daemon, "up");

        await (await lab.ReopenAsync()).StopAllAsync();

        var exit = ReplicaOutcome.ExitOf((await lab.ReopenAsync()).Containers.Single().Record);
        var final = ReplicaOutcome.Of(new Observed(), ReplicaGoal.Run, exit, null, 1);
        Assert.Equal((0, ReplicaState.Failed), (final.ExitCode, final.State));
    }
}
