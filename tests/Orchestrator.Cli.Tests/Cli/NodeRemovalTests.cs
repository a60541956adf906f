using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class NodeRemovalTests
{
    [Theory, InlineData("lost", true), InlineData("alive", false), InlineData("worker", false)]
    public async Task The_removal_of_a_node_names_the_lost_server_that_stays(string node, bool isNamed)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Info.Servers.Add(new ServerMember { Id = "1", Hostname = "lost" });
        cluster.Info.Servers.Add(new ServerMember { Id = "2", Hostname = "alive" });
        cluster.Info.Unreachable.Add(new UnreachableServer { ServerId = "1" });

        var (exitCode, _, error) = await cluster.OrcAsync(["node", "rm", "--force", node]);

        Assert.Equal(0, exitCode);
        Assert.Equal(isNamed, error.Contains($"`orc cluster revoke server {node}`", StringComparison.Ordinal));
    }
}
