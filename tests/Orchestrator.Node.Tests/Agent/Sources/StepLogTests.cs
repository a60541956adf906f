using System.Text;
using Orchestrator.Agent.Sources;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class StepLogTests
{
    [Fact]
    public async Task A_long_log_keeps_its_beginning_and_its_end()
    {
        var sent = new StringBuilder();
        var log = new StepLog(lines => Task.FromResult(sent.Append(lines)), charsMost: 4);
        var text = $"{StepProtocol.Greeting}\n{string.Join('\n', Enumerable.Range(1, 500))}\n{new string('x', 9000)}";

        await log.ReadAsync(new MemoryStream(Encoding.UTF8.GetBytes(text)), TestContext.Current.CancellationToken);
        await log.FinishAsync();

        Assert.StartsWith("1\n2\n(the log is too long, so 399 lines are left out here)\n402\n", $"{sent}");
        Assert.EndsWith($"\n500\n{new string('x', 2000)}\n", $"{sent}");
    }
}
