using Orchestrator.Backups;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model.Changes;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class DivergenceTests
{
    /// <summary>
    /// The test replaces the follower's snapshot by one with another history, as a bug or a damaged disk could do.
    /// </summary>
    [Fact]
    public async Task A_server_whose_state_differs_sets_its_data_aside_and_joins_again()
    {
        StoreCluster? cluster = null;
        StoreOptions Options(StoreOptions o) => MembershipTests.With(o, snapshotEntries: 20, TimeSpan.FromMilliseconds(200), Rejoin(o.PublicAddress));
        RejoinSteps Rejoin(string address) => new(
            async c => await (await cluster!.LeaderAsync()).Store.RemoveMemberAsync(address, c),
            async c => await (await cluster!.LeaderAsync()).Store.AddMemberAsync(address, c));

        cluster = await StoreCluster.StartAsync(3, Options);
        await using var _ = cluster;
        for (var i = 0; i < 60; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
        await cluster.AgreeAsync(members: 3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Servers.First(s => s != leader);
        await follower.StopAsync();
        Falsify(follower.Directory);
        await follower.StartAsync();

        var proposed = 0;
        await Wait.UntilAsync("the follower to join again", async () =>
        {
            await cluster.ProposeAsync(StoreCluster.PutStack($"more{proposed++}"));
            return Directory.GetDirectories(follower.Directory, "diverged-*").Length > 0
                && !File.Exists(Path.Combine(follower.Directory, "rejoining"));
        });
        await cluster.AgreeAsync(members: 3);
        Assert.DoesNotContain("never-committed", follower.Store.State.Stacks.Keys);
    }

    private static void Falsify(string directory)
    {
        var snapshot = new DirectoryInfo(Path.Combine(directory, "snapshots")).GetFiles("*.snapshot")
            .Select(f => SnapshotFile.FromPath(f.FullName)!).MaxBy(s => s.Index)!;
        var (state, index, term) = SnapshotDirectory.Read(snapshot);
        using var file = File.Create(snapshot.Path);
        SnapshotFormat.Write(file, state.Apply(StoreCluster.PutStack("never-committed"), state.Revision, (ulong)term).State, index, term);
    }
}
