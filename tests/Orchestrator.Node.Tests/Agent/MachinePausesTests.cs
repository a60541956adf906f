using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent;

public sealed class MachinePausesTests
{
    private static readonly ServiceSpec s_stable = new() { StableIdentity = true, FenceAfterMs = 10_000 };

    private long _nowMs = 100_000;

    [Fact]
    public async Task Doubts_last_until_a_heartbeat_is_confirmed_that_was_sent_after_the_pause()
    {
        var lease = new NodeLease(() => _nowMs, _ => { });
        var noticed = lease.Pauses.AwaitAsync(TestContext.Current.CancellationToken);
        Answer(lease, 5_000_000, 100_100);
        Assert.True(lease.TryTake(s_stable, out _));
        _nowMs += 1000;
        // This heartbeat was sent and answered before the pause.
        Answer(lease, 5_001_000, 100_900);
        Assert.False(noticed.IsCompleted);

        _nowMs += 500;
        lease.Pauses.Hear(5_061_000);
        await noticed;
        Assert.Equal((101_500, 60_000), (lease.Pauses.Last!.NoticedMs, lease.Pauses.Last.SilentMs));
        Assert.False(lease.TryTake(s_stable, out _));
        Answer(lease, 5_061_500, 101_400);
        Assert.NotNull(lease.Pauses.Last);

        _nowMs += 1000;
        lease.Receive();
        Answer(lease, 5_062_000, 101_600);
        // A server's message has arrived, but the agent has not applied it yet, so the replicas are still in doubt.
        Assert.NotNull(lease.Pauses.Last);
        lease.Apply(1);
        Assert.Null(lease.Pauses.Last);
        Assert.True(lease.TryTake(s_stable, out _));
        Assert.False(lease.Pauses.AwaitAsync(TestContext.Current.CancellationToken).IsCompleted);
    }

    [Fact]
    public void The_next_agent_waits_for_a_confirmation_too()
    {
        var lease = new NodeLease(() => _nowMs, _ => { });
        lease.Pauses.GoOn();
        Assert.False(lease.Pauses.Last!.IsInDoubt(s_stable));
        _nowMs += 1;
        lease.Confirm(_nowMs);
        Assert.Null(lease.Pauses.Last);
    }

    [Fact]
    public void A_server_that_does_not_know_the_time_says_nothing_about_pauses()
    {
        var lease = new NodeLease(() => _nowMs, _ => { });
        foreach (var clusterMs in new[] { 0, 5_000_000, 0 })
            lease.Pauses.Hear(clusterMs);
        Assert.Null(lease.Pauses.Last);
    }

    private static void Answer(NodeLease lease, long clusterMs, long confirmedMs)
    {
        lease.Pauses.Hear(clusterMs);
        lease.Confirm(confirmedMs);
    }
}
