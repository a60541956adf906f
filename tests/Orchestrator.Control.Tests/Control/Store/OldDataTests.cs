using Google.Protobuf;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class OldDataTests
{
    [Theory]
    [InlineData(1, 1, FormatLevel.First), InlineData(3, 2, FormatLevel.Fifth)]
    public async Task A_majority_raises_old_data_before_anything_is_decided(int servers, int started, int level)
    {
        await using var cluster = await StoreCluster.StartAsync(servers);
        await cluster.ProposeAsync(StoreCluster.Found(level));
        await cluster.ProposeAsync(StoreCluster.PutStack("shop"));
        foreach (var server in cluster.Servers)
            await server.StopAsync();

        foreach (var server in cluster.Servers.Take(started))
            await server.StartAsync();
        var state = (await cluster.LeaderAsync()).Store.State;

        Assert.Equal(ReleaseWindow.OldestLevel, state.FormatLevel);
        Assert.Equal(["shop"], state.Stacks.Keys);
        foreach (var server in cluster.Servers)
            await server.StartAsync();
        await cluster.AgreeAsync(servers);
    }

    [Fact]
    public async Task The_raise_waits_while_an_old_server_answers()
    {
        var (asked, isOldServerUp) = (0, true);
        await using var cluster = await StoreCluster.StartAsync(1, options => options with
        {
            MayRaiseOldData = _ => Task.FromResult(Interlocked.Increment(ref asked) > 0 && !isOldServerUp),
        });
        await cluster.ProposeAsync(StoreCluster.Found(FormatLevel.Sixth));
        await cluster.Servers[0].StopAsync();
        await cluster.Servers[0].StartAsync();
        var store = cluster.Servers[0].Store;

        await Wait.UntilAsync(() => asked > 1);

        Assert.Equal((FormatLevel.Sixth, false), (store.State.FormatLevel, store.IsLeader));
        isOldServerUp = false;
        Assert.Equal(ReleaseWindow.OldestLevel, (await cluster.LeaderAsync()).Store.State.FormatLevel);
    }

    [Fact]
    public async Task Each_server_writes_a_snapshot_at_the_newest_level()
    {
        await using var cluster = await StoreCluster.StartAsync(3);
        await cluster.ProposeAsync(StoreCluster.Found(ReleaseWindow.OldestLevel));
        var raise = new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Newest } };

        var result = await cluster.ProposeAsync(new Change { Operations = { raise } });

        await Wait.UntilAsync(() => cluster.Servers.All(server => FindSnapshotIndex(server) >= (long)result.Revision));
    }

    [Fact]
    public async Task A_digest_of_the_first_release_does_not_make_its_data_count_as_damaged()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        var store = (await cluster.LeaderAsync()).Store;
        var first = await cluster.ProposeAsync(StoreCluster.Found(FormatLevel.First));
        await cluster.ProposeAsync(MakeWrongDigest(first.Revision));
        var raise = new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Second } };
        var second = await cluster.ProposeAsync(new Change { Operations = { raise } });

        await cluster.ProposeAsync(MakeWrongDigest(second.Revision));

        var error = await Assert.ThrowsAsync<InvalidDataException>(
            () => store.Completion.WaitAsync(StoreCluster.Deadline));
        Assert.Contains($"at revision {second.Revision} differs", error.Message, StringComparison.Ordinal);
    }

    private static Change MakeWrongDigest(ulong revision) => new Change
    {
        Operations = { new Operation { Digest = new Digest { AtRevision = revision, Sha256 = ByteString.Empty } } },
    };

    private static long FindSnapshotIndex(StoreCluster.Server server) =>
        Directory.GetFiles(Path.Combine(server.Directory, "snapshots"), "*.snapshot")
            .Select(path => SnapshotFile.FromPath(path)!.Index).DefaultIfEmpty().Max();
}
