using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class CheckpointTests
{
    [Fact]
    public async Task A_restart_never_finds_an_earlier_record_of_the_cluster()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        using var files = new LogFiles(Path.Combine(cluster.Servers[0].Directory, "wal"));

        var result = await cluster.ProposeAsync(StoreCluster.Found(FormatLevel.Newest));

        Assert.True(files.ReadCheckpoint()?.Committed >= (long)result.Revision);
    }
}
