using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ConsentCommandTests
{
    [Theory]
    [InlineData(true, false, "--accept=other-data", true)]
    [InlineData(true, false, "--yes", false)]
    [InlineData(true, true, "--accept=other-data", false)]
    [InlineData(false, false, "--accept=other-data", false)]
    public async Task Only_a_person_is_asked_questions(bool hasTerminal, bool isInCi, string flag, bool asks)
    {
        await using var cluster = await FakeCluster.StartAsync();
        (cluster.HasTerminal, cluster.IsInCi) = (hasTerminal, isInCi);

        var (exitCode, _, _) = await cluster.OrcAsync(["node", "drain", "a", flag]);

        Assert.Equal((0, asks), (exitCode, cluster.Requests.OfType<UpdateNodeRequest>().Single().Asks));
    }
}
