using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class ClusterInfoTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_server_that_does_not_answer_is_shown_as_unreachable()
    {
        _cluster.Info.LeaderId = "a";
        _cluster.Info.Servers.Add([new ServerMember { Id = "a" }, new ServerMember { Id = "b" }, new ServerMember { Id = "c" }, new ServerMember { Id = "d" }]);
        _cluster.Info.Unreachable.Add(new UnreachableServer { ServerId = "b", SinceMs = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds() });
        _cluster.Info.Unreachable.Add(new UnreachableServer { ServerId = "c" });
        var roles = (await _cluster.OrcAsync(["cluster", "info"])).Output.TrimEnd().Split('\n')[^4..].Select(l => l[1..].Trim());
        Assert.Equal(["leader", "unreachable for 5 m", "unreachable", "follower"], roles);
    }
}
