using System.Reflection;
using Orchestrator.Control.Store;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class ReadBarrierTests : IDisposable
{
    private static readonly TimeSpan s_electionTimeout = TimeSpan.FromSeconds(6);
    private readonly ManualResetEventSlim _followerAnswers = new(true);
    private readonly ManualResetEventSlim _requestWaits = new();

    public void Dispose()
    {
        _followerAnswers.Dispose();
        _requestWaits.Dispose();
    }

    /// <summary>
    /// DotNext releases a reader at once if a round of heartbeats begins while the reader joins its queue. That moment
    /// is too short to meet by chance, so the test holds the lock of the queue.
    /// </summary>
    [Fact(Timeout = 120_000)]
    public async Task A_read_that_begins_together_with_a_heartbeat_waits_for_the_answer_of_the_follower()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = await StoreCluster.StartAsync(2, WithDelayedAnswers);
        var leader = (await cluster.LeaderAsync()).Store;
        await cluster.AgreeAsync(2);
        await leader.ReadBarrierAsync(cancellation);
        _followerAnswers.Reset();
        Task read;
        try
        {
            read = BeginReadWithHeartbeat(leader, cancellation);
            Assert.False(read.IsCompleted, "the read ended before the follower had confirmed the leader");
        }
        finally
        {
            _followerAnswers.Set();
        }
        await read;
    }

    private static object Field(object owner, string name)
    {
        for (var type = owner.GetType(); type is not null; type = type.BaseType)
            if (type.GetField(name, BindingFlags.Instance | BindingFlags.NonPublic) is { } field)
                return field.GetValue(owner)!;
        throw new MissingFieldException(owner.GetType().Name, name);
    }

    private Task BeginReadWithHeartbeat(ReplicatedStore leader, CancellationToken cancellation)
    {
        string[] path = ["_node", "_cluster", "state", "replicationQueue", "waitQueue", "SyncRoot"];
        Task? read = null;
        var reader = new Thread(() => read = leader.ReadBarrierAsync(cancellation));
        lock ((Lock)path.Aggregate((object)leader, Field))
        {
            reader.Start();
            // The wait has a limit, because a round that is already under way needs the lock before the next begins.
            _requestWaits.Wait(s_electionTimeout / 2, cancellation);
        }
        reader.Join();
        return read!;
    }

    private StoreOptions WithDelayedAnswers(StoreOptions options) => new()
    {
        Directory = options.Directory,
        ListenAddress = options.ListenAddress,
        PublicAddress = options.PublicAddress,
        Bootstrap = options.Bootstrap,
        Tls = options.Tls! with { IsValid = _ => WaitUntilFollowerAnswers() },
        ElectionTimeoutMin = s_electionTimeout,
        ElectionTimeoutMax = s_electionTimeout + TimeSpan.FromSeconds(1),
    };

    private bool WaitUntilFollowerAnswers()
    {
        if (!_followerAnswers.IsSet)
            _requestWaits.Set();
        _followerAnswers.Wait();
        return true;
    }
}
