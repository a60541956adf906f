using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Engine.Containers;
using Orchestrator.Local.Health;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Agent.Health;

[AfterGate]
public sealed class CommandProbeTests
{
    [Theory]
    [InlineData("sleep 999 || exit 1")]
    [InlineData("(sleep 999 | cat; true) | cat; exit 1")]
    [InlineData("sleep 999; sleep 999; sleep 999; exit 1")]
    public Task A_check_that_times_out_leaves_no_zombie(string script) => TimeOutAsync(script, new ContainerLimits());

    [Fact]
    public Task A_check_that_gets_little_processor_time_leaves_no_zombie() => TimeOutAsync(
        string.Concat(Enumerable.Repeat("sleep 999; ", 100)) + "exit 1", new ContainerLimits(NanoCpus: 10_000_000));

    private static async Task TimeOutAsync(string script, ContainerLimits limits)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.Shell("exec sleep 1000"));
        var processes = $"/proc/{container.Record.Process!.Pid}/root/proc";
        using var probe = new CommandProbe(lab.Engine, container, ["sh", "-c", script], NullLogger.Instance);
        using var limit = new CancellationTokenSource();
        var asking = probe.AskAsync(limit.Token);
        await Wait.UntilAsync(() => Count(processes) >= 3);
        await lab.Engine.UpdateAsync(container, new ContainerLimits(), limits);

        await limit.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asking);
        await Wait.UntilAsync(() => Count(processes) == 1);
    }

    private static int Count(string processes) =>
        Directory.GetDirectories(processes).Count(path => char.IsAsciiDigit(Path.GetFileName(path)[0]));
}
