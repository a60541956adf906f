using System.Net.Security;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

[AfterGate]
public sealed class MembershipTests
{
    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_joiner_that_cannot_be_reached_is_not_added_and_the_cluster_goes_on()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        using var soon = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        soon.CancelAfter(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.Servers[0].Store.AddMemberAsync("127.0.0.1:1", soon.Token));
        Assert.Null((await cluster.ProposeAsync(StoreCluster.PutStack("a"))).Refusal);
        Assert.Single(cluster.Servers[0].Store.Members);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_change_of_members_that_hangs_ends_at_its_deadline_and_the_next_one_works()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(1, o => o with
        {
            ElectionTimeout = TimeSpan.FromSeconds(20),
            MembershipTimeout = TimeSpan.FromSeconds(5),
        });
        using var answers = new ManualResetEventSlim();
        var joiner = await cluster.AddServerAsync(
            bootstrap: false, o => o with { Tls = o.Tls! with { IsValid = _ => answers.Wait(Wait.Limit) } });
        var leader = (await cluster.LeaderAsync()).Store;

        var failure = await Record.ExceptionAsync(() => leader.AddMemberAsync(joiner.Address, cancellation));
        answers.Set();

        Assert.Contains("did not end within 5 s", Assert.IsType<MembershipException>(failure).Message);
        await leader.AddMemberAsync(joiner.Address, cancellation);
        await cluster.AgreeAsync(members: 2);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_longer_election_timeout_gives_a_busy_server_more_time_for_its_handshake()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(
            1, o => o with { ElectionTimeout = TimeSpan.FromSeconds(6) });
        var joiner = await cluster.AddServerAsync(bootstrap: false, WithSlowHandshake);
        var leader = (await cluster.LeaderAsync()).Store;
        var term = leader.Term;

        await leader.AddMemberAsync(joiner.Address, cancellation);
        await cluster.AgreeAsync(members: 2);

        Assert.Equal(term, leader.Term);
    }

    private static StoreOptions WithSlowHandshake(StoreOptions options)
    {
        var server = options.Tls!.Server;
        var slow = new SslServerAuthenticationOptions
        {
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = server.RemoteCertificateValidationCallback,
            ServerCertificateSelectionCallback = (_, _) =>
            {
                Thread.Sleep(StoreOptions.DefaultElectionTimeout);
                return server.ServerCertificate!;
            },
        };
        return options with { ElectionTimeout = TimeSpan.FromSeconds(6), Tls = options.Tls with { Server = slow } };
    }

    /// <summary>A leader whose heartbeats have ended resigns, which would begin a new term.</summary>
    [Fact(Timeout = 300_000), Slow(Part.Store)]
    public async Task A_leader_keeps_its_term_while_a_server_is_removed_again_and_again_during_writes()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var (term, third) = (leader.Store.Term, cluster.Servers.Last(s => s != leader).Address);
        for (var round = 0; round < 100; round++)
        {
            var removal = leader.Store.RemoveMemberAsync(third, cancellation);
            await Task.WhenAll(removal, WriteUntilAsync(removal), WriteUntilAsync(removal));
            await leader.Store.AddMemberAsync(third, cancellation);
        }
        Assert.Equal(term, leader.Store.Term);

        async Task WriteUntilAsync(Task end)
        {
            while (!end.IsCompleted)
                await leader.Store.ProposeAsync(StoreCluster.PutStack("a"), cancellation);
        }
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_leader_keeps_its_term_while_a_near_server_is_removed_and_a_distant_one_lags()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var port = new DistantPort();
        await using var cluster = await StoreCluster.StartAsync(2);
        var leader = await cluster.LeaderAsync();
        var near = cluster.Servers.Single(server => server != leader);
        var distant = await cluster.AddServerAsync(bootstrap: false, o => o with { PublicAddress = port.Address });
        _ = port.ServeAsync(distant.Address, TimeSpan.FromMilliseconds(80));
        await leader.Store.AddMemberAsync(port.Address, cancellation);
        var term = leader.Store.Term;

        for (var i = 0; i < 100; i++)
            await leader.Store.ProposeAsync(StoreCluster.PutStack("before"), cancellation);
        await leader.Store.RemoveMemberAsync(near.Address, cancellation);
        await leader.Store.ProposeAsync(StoreCluster.PutStack("after"), cancellation);

        Assert.Equal(term, leader.Store.Term);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_joiner_that_dies_while_it_joins_can_come_back_and_join()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        for (var i = 0; i < 200; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
        var joiner = await cluster.AddServerAsync(bootstrap: false);
        var adding = cluster.Servers[0].Store.AddMemberAsync(joiner.Address, TestContext.Current.CancellationToken);
        await joiner.StopAsync();
        await joiner.StartAsync();
        await adding;
        await cluster.ProposeAsync(StoreCluster.PutStack("after"));
        await cluster.AgreeAsync(members: 2);
    }

    /// <summary>
    /// The second server may not know yet that it is a member. It must know the first one, because otherwise no leader
    /// could be elected any more.
    /// </summary>
    [Fact]
    public async Task A_leader_that_is_lost_as_it_admits_the_second_server_can_come_back()
    {
        for (var i = 0; i < 3; i++)
        {
            await using var cluster = await StoreCluster.StartAsync(2);
            await cluster.Servers[0].StopAsync();
            Assert.Contains(cluster.Servers[0].Address, cluster.Servers[1].Store.Members);
            await cluster.Servers[0].StartAsync();
            Assert.Null((await cluster.ProposeAsync(StoreCluster.PutStack("after"))).Refusal);
        }
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_server_that_joins_late_catches_up_from_a_snapshot_and_a_tail()
    {
        await using var cluster = await StoreCluster.StartAsync(1, o => With(o, snapshotEntries: 50));
        for (var i = 0; i < 500; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
        var joiner = await cluster.AddServerAsync(bootstrap: false);
        await cluster.Servers[0].Store.AddMemberAsync(joiner.Address, TestContext.Current.CancellationToken);
        await cluster.AgreeAsync(members: 2);
        Assert.Equal(500, joiner.Store.State.Stacks.Count);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_removed_server_can_be_added_again_with_its_old_data()
    {
        await using var cluster = await StoreCluster.StartAsync(3);
        var removed = cluster.Servers[2];
        await (await cluster.LeaderAsync()).Store.RemoveMemberAsync(removed.Address, TestContext.Current.CancellationToken);
        for (var i = 0; i < 50; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
        await (await cluster.LeaderAsync()).Store.AddMemberAsync(removed.Address, TestContext.Current.CancellationToken);
        await cluster.AgreeAsync(members: 3);
        Assert.Equal(50, removed.Store.State.Stacks.Count);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_server_that_lost_its_disk_is_removed_and_joins_again()
    {
        await using var cluster = await StoreCluster.StartAsync(3, o => With(o, snapshotEntries: 50));
        for (var i = 0; i < 120; i++)
            await cluster.ProposeAsync(StoreCluster.PutStack($"s{i}"));
        var leader = await cluster.LeaderAsync();
        var wiped = cluster.Servers.First(s => s != leader);
        await wiped.StopAsync();
        Directory.Delete(wiped.Directory, recursive: true);
        await (await cluster.LeaderAsync()).Store.RemoveMemberAsync(wiped.Address, TestContext.Current.CancellationToken);
        await wiped.StartAsync();
        await (await cluster.LeaderAsync()).Store.AddMemberAsync(wiped.Address, TestContext.Current.CancellationToken);
        await cluster.ProposeAsync(StoreCluster.PutStack("after"));
        await cluster.AgreeAsync(members: 3);
        Assert.Equal(121, wiped.Store.State.Stacks.Count);
    }

    /// <summary>After a restart, a single server leads without a new entry of its own term.</summary>
    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_leader_of_one_that_has_only_restarted_can_add_a_server()
    {
        await using var cluster = await StoreCluster.StartAsync(1);
        await cluster.ProposeAsync(StoreCluster.PutStack("a"));
        await cluster.Servers[0].StopAsync();
        await cluster.Servers[0].StartAsync();
        var joiner = await cluster.AddServerAsync(bootstrap: false);
        await (await cluster.LeaderAsync()).Store.AddMemberAsync(joiner.Address, TestContext.Current.CancellationToken);
        await cluster.AgreeAsync(members: 2);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_leader_that_is_removed_is_followed_by_another()
    {
        await using var cluster = await StoreCluster.StartAsync(3);
        var old = await cluster.LeaderAsync();
        await old.Store.RemoveMemberAsync(old.Address, TestContext.Current.CancellationToken);
        await old.StopAsync();
        Assert.Null((await cluster.ProposeAsync(StoreCluster.PutStack("after"))).Refusal);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_sixth_server_is_refused()
    {
        await using var cluster = await StoreCluster.StartAsync(5);
        var leader = await cluster.LeaderAsync();
        var refused = await Assert.ThrowsAsync<MembershipException>(() => leader.Store.AddMemberAsync("127.0.0.1:9", TestContext.Current.CancellationToken));
        Assert.Contains("5 servers", refused.Message, StringComparison.Ordinal);
    }

    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_follower_refuses_and_names_the_leader()
    {
        await using var cluster = await StoreCluster.StartAsync(2);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Servers.First(s => s != leader).Store;
        await Wait.UntilAsync(() => follower.LeaderRaftAddress is not null);
        var refused = await Assert.ThrowsAsync<NotLeaderException>(() =>
            follower.ProposeAsync(StoreCluster.PutStack("a"), TestContext.Current.CancellationToken));
        Assert.Equal(leader.Address, refused.LeaderRaftAddress);
        await Assert.ThrowsAsync<NotLeaderException>(() => follower.ReadBarrierAsync(TestContext.Current.CancellationToken));
    }

    internal static StoreOptions With(StoreOptions options, int snapshotEntries = 8192, TimeSpan? digests = null,
        RejoinSteps? rejoin = null, ILoggerFactory? loggers = null) => options with
        {
            SnapshotEntries = snapshotEntries,
            DigestInterval = digests ?? options.DigestInterval,
            Rejoin = rejoin,
            Loggers = loggers ?? options.Loggers,
        };
}
