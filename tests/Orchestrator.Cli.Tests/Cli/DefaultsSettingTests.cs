using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class DefaultsSettingTests
{
    [Theory, InlineData("set", "defaults=none"), InlineData("init", "root@host.invalid", "--defaults", "none")]
    public async Task The_value_none_is_refused_with_the_keys_to_write(params string[] words)
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (exitCode, _, error) = await cluster.OrcAsync(["cluster", .. words]);

        Assert.Equal(2, exitCode);
        Assert.Contains("`order: stop-first` and `failure_action: pause`", error, StringComparison.Ordinal);
        Assert.Empty(cluster.Requests.OfType<UpdateClusterRequest>());
    }

    [Fact]
    public async Task The_value_2027_reaches_the_servers()
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (exitCode, _, _) = await cluster.OrcAsync(["cluster", "set", "defaults=2027"]);

        Assert.Equal((0, "2027"), (exitCode, cluster.Requests.OfType<UpdateClusterRequest>().Single().Update.Defaults));
    }
}
