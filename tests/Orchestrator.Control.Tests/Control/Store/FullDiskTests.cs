using Orchestrator.Control.Store;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

/// <summary>A server with a full disk still serves reads, and accepts changes again when there is room.</summary>
[AfterGate]
public sealed class FullDiskTests
{
    private const string Fill = "fill";

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_lone_server_serves_reads_and_says_why_it_refuses_changes()
    {
        using var disk = SmallDisk.Mount();
        using var log = new LinesLog();
        await using var cluster = new StoreCluster();
        var server = await cluster.AddServerAsync(bootstrap: true, o => MembershipTests.With(o, loggers: log), disk.Path);
        await cluster.ProposeAsync(StoreCluster.PutStack("before"));
        disk.Fill(Fill);

        await RefusedAsync(cluster, TestContext.Current.CancellationToken);
        Assert.Contains("before", await ReadAsync(cluster));
        await Wait.UntilAsync(() => log.Lines.Any(l => l.Contains("disk is full", StringComparison.Ordinal)));
        // The behaviour is the same after a restart.
        await server.StopAsync();
        await server.StartAsync();
        await RefusedAsync(cluster, TestContext.Current.CancellationToken);
        Assert.Contains("before", await ReadAsync(cluster));

        File.Delete(Path.Combine(disk.Path, Fill));
        await AcceptedAsync(cluster, "after");
        Assert.Superset(new HashSet<string> { "before", "after" }, (await ReadAsync(cluster)).ToHashSet());
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task The_leader_makes_way_for_a_server_with_room_and_follows_it_when_there_is_room_again()
    {
        using var disk = SmallDisk.Mount();
        await using var cluster = new StoreCluster();
        var full = await cluster.AddServerAsync(bootstrap: true, directory: disk.Path);
        for (var i = 0; i < 2; i++)
            await full.Store.AddMemberAsync((await cluster.AddServerAsync(bootstrap: false)).Address, TestContext.Current.CancellationToken);
        Assert.True(full.Store.IsLeader);
        disk.Fill(Fill);

        await Wait.UntilAsync(() => cluster.Servers.Any(s => s != full && s.Store.IsLeader));
        for (var i = 0; i < 50; i++)
            await AcceptedAsync(cluster, $"s{i}");
        Assert.False(full.Store.IsLeader);

        File.Delete(Path.Combine(disk.Path, Fill));
        await cluster.AgreeAsync(members: 3);
        Assert.Equal(50, full.Store.State.Stacks.Count);
    }

    /// <summary>
    /// Proposes changes until the server refuses one. It may notice the full disk a moment late, and may have to open
    /// its log again first.
    /// </summary>
    private static Task RefusedAsync(StoreCluster cluster, CancellationToken stop) => Wait.UntilAsync(async () =>
    {
        try
        {
            await (await cluster.LeaderAsync()).Store.ProposeAsync(StoreCluster.PutStack("late"), stop);
        }
        catch (NoRoomException e)
        {
            Assert.Contains("disk is full", e.Message, StringComparison.Ordinal);
            return true;
        }
        catch (Exception e) when (e is NotLeaderException or OutcomeUnknownException)
        {
            // The log is being opened again.
        }
        return false;
    }, "a refusal");

    private static Task<ChangeResult> AcceptedAsync(StoreCluster cluster, string stack) => Wait.UntilSucceedsAsync(
        () => cluster.ProposeAsync(StoreCluster.PutStack(stack, stack)), e => e is NoRoomException);

    private static async Task<IEnumerable<string>> ReadAsync(StoreCluster cluster)
    {
        var leader = await cluster.LeaderAsync();
        await leader.Store.ReadBarrierAsync(StoreCluster.Deadline);
        return leader.Store.State.Stacks.Keys;
    }
}
