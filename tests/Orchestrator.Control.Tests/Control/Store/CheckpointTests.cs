using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class CheckpointTests
{
    [Theory]
    [InlineData(FormatLevel.Fourth), InlineData(FormatLevel.Fifth)]
    public async Task A_restart_never_finds_an_earlier_record_of_the_cluster(int level)
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        using var files = new LogFiles(Path.Combine(cluster.Servers[0].Directory, "wal"));

        var result = await cluster.ProposeAsync(Found(level));

        Assert.True(files.ReadCheckpoint()?.Committed >= (long)result.Revision);
    }

    [Fact]
    public async Task A_cluster_that_can_return_to_an_earlier_release_has_no_tail()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        using var files = new LogFiles(Path.Combine(cluster.Servers[0].Directory, "wal"));
        await cluster.ProposeAsync(Found(FormatLevel.Fourth));

        var result = await cluster.ProposeAsync(StoreCluster.PutStack("shop"));

        Assert.True(files.ReadCheckpoint()?.Last >= (long)result.Revision);
    }

    private static Change Found(int level) =>
        new Change { Operations = { new Operation { PutCluster = new Cluster { Id = "a", FormatLevel = level } } } };
}
