using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class RestoreTimeTests
{
    [Fact]
    public async Task A_time_in_the_future_is_refused()
    {
        await using var cluster = await FakeCluster.StartAsync();

        var result = await cluster.OrcAsync(["volume", "restore", "shop_data", "--at", "2999-01-02 09:15"]);

        Assert.Contains("which is in the future", result.Error);
    }
}
