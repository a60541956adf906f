using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Calls;

public sealed class LeaderClockTests
{
    private readonly ManualTime _machine = new();

    [Theory]
    [InlineData(-5)]
    [InlineData(5)]
    public void A_leader_goes_on_by_the_old_time_until_the_state_has_moved_along(int hours)
    {
        _machine.Advance(TimeSpan.FromDays(1000));
        var movedMs = 0L;
        var clock = new LeaderClock(_machine, () => movedMs);
        clock.Hold();
        var before = clock.GetUtcNow();
        _machine.Wrong = TimeSpan.FromHours(hours);
        _machine.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal((before.AddSeconds(7), TimeSpan.FromHours(hours)), (clock.GetUtcNow(), clock.Jump));
        movedMs = (long)clock.Jump.TotalMilliseconds;
        Assert.Equal((_machine.GetUtcNow(), TimeSpan.Zero), (clock.GetUtcNow(), clock.Jump));
    }

    /// <summary>
    /// The leader creates a replica and shifts the state's times. The two changes may be committed in either order.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_back_off_lasts_as_long_when_it_is_decided_while_the_times_are_moved(bool isFirst)
    {
        const long HourMs = 3_600_000;
        _machine.Advance(TimeSpan.FromDays(1000));
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new() { Id = "test" } }, Specs.Put(Specs.Stack("shop", Specs.Service("web"))));
        var clock = new LeaderClock(_machine, () => cluster.State.Cluster!.ClockShiftMs);
        clock.Hold();
        _machine.Wrong = TimeSpan.FromHours(-5);
        var (shift, create) = (new Change(), new Change());
        shift.Operations.Add(new Operation { ShiftTimes = new() { ByMs = (long)clock.Jump.TotalMilliseconds } });
        create.Operations.Add(new Operation { CreateReplica = new() { Id = "r", ServiceId = "shop/web", Slot = 1, SpecRevision = cluster.State.Services["shop/web"].SpecRevision, NotBeforeMs = clock.GetUtcNow().ToUnixTimeMilliseconds() + 1000 } });
        clock.Stamp(shift);
        clock.Stamp(create);
        var state = cluster.State;
        // The first attempt to shift the times succeeded, but the leader got no result.
        foreach (var change in isFirst ? [create, shift, shift] : new[] { shift, create, shift })
            (state, _) = state.Apply(change, state.Revision + 1, 1);
        var replica = state.Replicas["r"];
        Assert.Equal((-5 * HourMs, 1000), (state.Cluster!.ClockShiftMs, replica.NotBeforeMs - replica.CreatedMs));
        Assert.Equal(_machine.GetUtcNow().ToUnixTimeMilliseconds(), replica.CreatedMs);
    }

    [Fact]
    public void Small_corrections_are_followed_and_who_does_not_lead_follows_every_step()
    {
        var clock = new LeaderClock(_machine, () => 0);
        clock.Hold();
        for (var i = 1; i <= 10; i++)
        {
            _machine.Wrong = TimeSpan.FromSeconds(5 * i);
            Assert.Equal((_machine.GetUtcNow(), TimeSpan.Zero), (clock.GetUtcNow(), clock.Jump));
        }
        clock.Release();
        _machine.Wrong = TimeSpan.FromDays(3);
        Assert.Equal((_machine.GetUtcNow(), TimeSpan.Zero), (clock.GetUtcNow(), clock.Jump));
    }

    [Fact]
    public void The_clusters_own_time_ignores_clocks_that_are_set_and_goes_on_with_the_next_leader()
    {
        _machine.Advance(TimeSpan.FromDays(1000));
        var movedMs = 0L;
        var clock = new LeaderClock(_machine, () => movedMs);
        Assert.Equal(0, clock.ClusterMs);
        clock.Hold();
        var began = clock.ClusterMs;
        _machine.Wrong = TimeSpan.FromHours(5);
        _machine.Advance(TimeSpan.FromSeconds(2));
        movedMs = (long)clock.Jump.TotalMilliseconds;
        Assert.Equal(began + 2000, clock.ClusterMs);

        var next = new LeaderClock(_machine, () => movedMs);
        next.Hold(_machine.GetUtcNow());
        Assert.Equal(began + 2000, next.ClusterMs);
        next.Release();
        Assert.Equal(0, next.ClusterMs);
    }

    [Fact]
    public void A_new_leader_knows_that_it_is_far_behind_the_last_one()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        var newest = DateTimeOffset.FromUnixTimeMilliseconds(cluster.NowMs);
        Assert.Equal(TimeSpan.FromHours(-5), ClockSteps.Behind(cluster.State, newest.AddHours(-5)));
        Assert.Equal(TimeSpan.Zero, ClockSteps.Behind(cluster.State, newest.AddSeconds(-2)));
        Assert.Equal(TimeSpan.Zero, ClockSteps.Behind(cluster.State, newest.AddDays(3)));
        Assert.Equal(TimeSpan.Zero, ClockSteps.Behind(ClusterState.Empty, newest));
    }

    [Fact]
    public void A_server_that_followed_the_leaders_knows_their_time()
    {
        var time = new ClusterTime(_machine);
        var leaders = DateTimeOffset.UnixEpoch.AddDays(20_000);
        for (var i = 0; i <= 10; i++, _machine.Advance(TimeSpan.FromSeconds(2)))
            time.Follow(new Change { NowMs = leaders.AddSeconds(2 * i).ToUnixTimeMilliseconds(), Operations = { new Operation() } }, new(), null);
        Assert.Equal(leaders.AddSeconds(22), time.Now);
        time.Follow(new Change { NowMs = leaders.AddSeconds(22).ToUnixTimeMilliseconds(), Operations = { new Operation { ShiftTimes = new() { ByMs = 3_600_000 } } }, ClockShiftMs = 0 }, new(), new() { ClockShiftMs = 3_600_000 });
        Assert.Equal(leaders.AddSeconds(3622), time.Now);
    }

    [Fact]
    public void Changes_of_the_past_tell_no_time()
    {
        var time = new ClusterTime(_machine);
        for (var i = 0; i < 100; i++)
            time.Follow(new Change { NowMs = 1_000_000_000_000 + 2000 * i, Operations = { new Operation() } }, new(), null);
        Assert.Null(time.Now);
    }
}
