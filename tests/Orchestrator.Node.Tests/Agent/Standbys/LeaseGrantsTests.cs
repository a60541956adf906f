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

    private long _nowMs = 5000, _unconfirmedMs = 4000, _savedMs;
    private Action _saving = () => { };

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
    public void A_node_without_a_record_waits_from_its_start_because_its_disk_may_be_an_older_one()
    {
        var grants = Start();
        grants.Apply(s_recalled);
        Assert.Empty(grants.Answers());
        _nowMs += 30_000;

        Assert.Equal(s_recalled.Recalls, grants.Answers());
    }

    [Fact]
    public void The_answer_comes_a_whole_wait_after_the_last_extension_and_tells_its_time()
    {
        var grants = Start();
        grants.TryGrant(s_order);
        grants.Apply(s_recalled);
        _nowMs += 29_999;
        Assert.False(grants.TryGrant(s_order));
        Assert.Empty(grants.Answers());

        _nowMs++;
        Assert.Equal(AheadMs + 5000, Assert.Single(grants.Answers()).ExtendedMs);

        grants.Apply(new StandbyOrders { Followed = { s_order } });
        Assert.True(grants.TryGrant(s_order));
        grants.Apply(s_recalled);
        Assert.Empty(grants.Answers());
    }

    [Fact]
    public void A_restarted_agent_waits_from_its_start_and_reports_no_earlier_time_than_the_true_one()
    {
        var first = Start();
        for (var step = 0; step < 20; step++, _nowMs += 500)
            Assert.True(first.TryGrant(s_order) && _savedMs >= AheadMs + _nowMs);

        var second = Start();
        second.Apply(s_recalled);
        _nowMs += 29_999;
        Assert.Empty(second.Answers());
        _nowMs++;
        Assert.Equal(_savedMs, Assert.Single(second.Answers()).ExtendedMs);
    }

    [Fact]
    public void Nothing_is_extended_if_the_disk_fails_or_a_recall_comes_while_it_is_written()
    {
        var grants = Start();
        _saving = () => throw new IOException("the disk is full");
        Assert.Throws<IOException>(() => grants.TryGrant(s_order));

        _saving = () => grants.Apply(s_recalled);
        Assert.False(grants.TryGrant(s_order));
    }

    [Fact]
    public void A_damaged_record_counts_as_an_extension()
    {
        var path = Path.GetTempFileName();
        var record = new GrantRecord(path);
        Assert.Equal(1, record.Load());
        record.Save(1234);
        Assert.Equal(1234, record.Load());
        File.Delete(path);
        Assert.Equal(0, record.Load());
    }

    private LeaseGrants Start()
    {
        AnswerTime Now() => new AnswerTime(AheadMs + _nowMs, _nowMs);
        var grants = new LeaseGrants(Now, () => _unconfirmedMs, _savedMs, ms =>
        {
            _saving();
            _savedMs = ms;
        });
        grants.Apply(new StandbyOrders { Followed = { s_order } });
        return grants;
    }
}
