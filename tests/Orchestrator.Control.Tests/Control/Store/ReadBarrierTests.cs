using System.Reflection;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class ReadBarrierTests : IDisposable
{
    private const int Races = 3;
    private static readonly TimeSpan s_electionTimeout = TimeSpan.FromSeconds(6);
    private readonly ManualResetEventSlim _followerAnswers = new(true);
    private readonly ManualResetEventSlim _requestWaits = new();
    private volatile bool _followerRefuses;

    public void Dispose()
    {
        _followerAnswers.Dispose();
        _requestWaits.Dispose();
    }

    /// <summary>
    /// DotNext releases a reader at once if a round of heartbeats begins while the reader joins its queue. That moment
    /// is too short to meet by chance, so the test holds the lock of the queue.
    /// </summary>
    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_read_that_begins_together_with_a_heartbeat_waits_for_the_answer_of_the_follower()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(2, WithDelayedAnswers);
        var leader = (await cluster.LeaderAsync()).Store;
        await cluster.AgreeAsync(2);
        await leader.ReadBarrierAsync(cancellation);
        for (var race = 0; race < Races; race++)
            await Wait.UntilAsync("a heartbeat during the start of a read", () => TryRaceAsync(leader, cancellation));
    }

    /// <summary>
    /// DotNext repeats a barrier without a pause until its server knows another leader, or begins an election. The
    /// election is far away here, as it is when such reads occupy all threads that could run its timer.
    /// </summary>
    [Fact(Timeout = TimeLimit.Milliseconds)]
    public async Task A_read_ends_with_the_leadership_although_no_other_leader_is_known()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(
            2, options => WithDelayedAnswers(options) with { ElectionTimeout = TimeSpan.FromMinutes(10) });
        var leader = (await cluster.LeaderAsync()).Store;
        await cluster.AgreeAsync(2);
        _followerAnswers.Reset();
        var read = leader.ReadBarrierAsync(cancellation);

        _followerRefuses = true;
        _followerAnswers.Set();

        await Assert.ThrowsAsync<NotLeaderException>(() => read);
    }

    /// <summary>Returns whether the read has met the start of a round of heartbeats.</summary>
    private async Task<bool> TryRaceAsync(ReplicatedStore leader, CancellationToken cancellation)
    {
        var (read, hasRaced) = BeginReadWithHeartbeat(leader, cancellation);
        var hasEndedEarly = hasRaced && read.IsCompleted;
        _followerAnswers.Set();
        Assert.False(hasEndedEarly, "the read ended before the follower had confirmed the leader");
        await read;
        return hasRaced;
    }

    private static object Field(object owner, string name)
    {
        for (var type = owner.GetType(); type is not null; type = type.BaseType)
            if (type.GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) is { } field)
                return field.GetValue(owner)!;
        throw new MissingFieldException(owner.GetType().Name, name);
    }

    private (Task Read, bool HasRaced) BeginReadWithHeartbeat(ReplicatedStore leader, CancellationToken cancellation)
    {
        string[] path = ["_node", "_cluster", "state", "replicationQueue", "waitQueue", "SyncRoot"];
        Task? read = null;
        bool hasRaced;
        var reader = new Thread(() => read = leader.ReadBarrierAsync(cancellation));
        lock ((Lock)path.Aggregate((object)leader, Field))
        {
            reader.Start();
            Wait.Until(() => reader.ThreadState.HasFlag(ThreadState.WaitSleepJoin));
            _requestWaits.Reset();
            _followerAnswers.Reset();
            // The wait has a limit, because a round that is already under way needs the lock before the next begins.
            hasRaced = _requestWaits.Wait(s_electionTimeout / 6, cancellation);
        }
        reader.Join();
        return (read!, hasRaced);
    }

    private StoreOptions WithDelayedAnswers(StoreOptions options) => options with
    {
        Tls = options.Tls! with { IsValid = _ => WaitUntilFollowerAnswers() },
        ElectionTimeout = s_electionTimeout,
    };

    private bool WaitUntilFollowerAnswers()
    {
        if (!_followerAnswers.IsSet)
            _requestWaits.Set();
        _followerAnswers.Wait();
        return !_followerRefuses;
    }
}
