using Orchestrator.Agent.Standbys;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>A standby answers a recall only when its last extension is over, and gives none afterwards.</summary>
public sealed class LeaseGrantsTests
{
    private const long AheadMs = 1_000_000;

    private static readonly StandbyOrder s_order = new StandbyOrder
    {
        PeerId = "owner", ExtendsLease = true, Volumes = { new OrderedVolume { Name = "data", Epoch = 7 } },
    };

    private static readonly StandbyOrders s_recalled = new StandbyOrders
    {
        Followed = { s_order }, Recalls = { new LeaseRecall { Volume = "data", NodeRevision = 3, WaitMs = 30_000 } },
    };

    private long _nowMs = 5000, _unconfirmedMs = 4000;

    [Fact]
    public void Only_a_node_without_a_server_extends_and_only_for_its_present_order()
    {
        var grants = Start();
        Assert.True(grants.TryGrant(s_order));
        Assert.False(grants.TryGrant(new StandbyOrder(s_order) { PeerId = "former owner" }));
        _unconfirmedMs = 3999;
        Assert.False(grants.TryGrant(s_order));

        _unconfirmedMs = 4000;
        grants.Apply(new StandbyOrders { Followed = { new StandbyOrder(s_order) { ExtendsLease = false } } });
        Assert.False(grants.TryGrant(s_order));
    }

    [Fact]
    public void A_new_agent_assumes_that_the_earlier_one_has_extended_until_its_start()
    {
        var grants = Start();
        grants.Apply(s_recalled);
        Assert.False(grants.TryGrant(s_order));
        Assert.Empty(grants.Answers());
        _nowMs += 30_000;

        Assert.Equal([new LeaseRecall(s_recalled.Recalls[0]) { ExtendedMs = AheadMs + 5000 }], grants.Answers());
    }

    [Fact]
    public void Extensions_go_on_if_the_servers_are_lost_again_before_the_answer()
    {
        var grants = Start();
        grants.TryGrant(s_order);
        grants.Apply(s_recalled);
        _nowMs += 8000;

        Assert.True(grants.TryGrant(s_order));
        _nowMs += 29_999;
        Assert.Empty(grants.Answers());
    }

    [Fact]
    public void The_answer_comes_a_whole_wait_after_the_last_extension_and_tells_its_time()
    {
        var grants = Start();
        grants.TryGrant(s_order);
        grants.Apply(s_recalled);
        _nowMs += 29_999;
        Assert.Empty(grants.Answers());

        _nowMs++;
        Assert.Equal(AheadMs + 5000, Assert.Single(grants.Answers()).ExtendedMs);
        Assert.False(grants.TryGrant(s_order));

        grants.Apply(new StandbyOrders { Followed = { s_order } });
        Assert.True(grants.TryGrant(s_order));
        grants.Apply(s_recalled);
        Assert.Empty(grants.Answers());
    }

    private LeaseGrants Start()
    {
        AnswerTime Now() => new AnswerTime(AheadMs + _nowMs, _nowMs);
        var grants = new LeaseGrants(Now, () => _unconfirmedMs);
        grants.Apply(new StandbyOrders { Followed = { s_order } });
        return grants;
    }
}
