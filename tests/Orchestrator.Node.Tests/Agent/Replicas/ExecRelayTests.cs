using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Agent.Replicas;

public sealed class ExecRelayTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    // The output ends only when no process has it open any more.
    [Theory]
    [InlineData("(echo begun; sleep 1000) | cat")]
    [InlineData("(trap '' TERM HUP; echo begun; while true; do sleep 1; done) &")]
    public async Task All_processes_of_a_command_end_when_its_user_is_gone(string script)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        await using var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", script]));
        var first = new TaskCompletionSource<ExecOutput>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var relay = new ExecRelay(session, output => Task.FromResult(first.TrySetResult(output)), Stop);
        var running = relay.RunAsync();
        Assert.Equal("begun\n", (await first.Task.WaitAsync(Wait.Limit, Stop)).Stdout.ToStringUtf8());

        relay.Abandon();

        await running.WaitAsync(Wait.Limit, Stop);
    }
}
