using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent;

public sealed class NodeLeaseTests
{
    private static readonly ServiceSpec s_stable = new() { StableIdentity = true, FenceAfterMs = 10_000, Container = new() { StopGracePeriodMs = 1000 } };

    private readonly List<long> _renewed = [];
    private long _nowMs = 100_000;

    [Fact]
    public void Nothing_stable_starts_before_what_the_leader_had_assigned_is_applied()
    {
        var lease = new NodeLease(() => _nowMs, _renewed.Add);
        Assert.True(lease.TryTake(new ServiceSpec(), out var none));
        Assert.Null(none);
        Assert.False(lease.TryTake(s_stable, out _));
        lease.Receive();
        lease.Receive();
        lease.Apply(1);
        lease.Confirm(100_500);
        Assert.Equal([100_500], _renewed);
        Assert.False(lease.TryTake(s_stable, out _));
        lease.Apply(1);
        Assert.True(lease.TryTake(s_stable, out var taken));
        Assert.Equal((11_000, 100_500), (taken!.LengthMs, taken.FromMs));
        _nowMs = 110_500;
        Assert.False(lease.TryTake(s_stable, out _));
    }

    [Fact]
    public void It_is_over_when_no_heartbeat_was_confirmed_that_was_sent_within_the_time()
    {
        var lease = new NodeLease(() => _nowMs, _renewed.Add);
        _nowMs += 9_999;
        Assert.False(lease.IsOver(s_stable));
        lease.Confirm(105_000);
        lease.Confirm(104_000);
        _nowMs = 114_999;
        Assert.False(lease.IsOver(s_stable));
        _nowMs = 115_000;
        Assert.True(lease.IsOver(s_stable));
        Assert.False(lease.IsOver(new ServiceSpec()));
        Assert.Equal([105_000], _renewed);
    }
}
