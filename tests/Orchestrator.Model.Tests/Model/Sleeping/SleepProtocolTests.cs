using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Sleeping.SleepStory;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class SleepProtocolTests
{
    private readonly SleepStory _story = new SleepStory();

    [Fact]
    public void An_idle_service_sleeps_without_log_entries_and_wakes_on_its_last_node()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Pass(500);
        var (revision, last) = (_story.State.Revision, _story.State.ReplicasOf("shop/web").All.Single());
        _story.Pass(20_000);
        Assert.Equal((revision, "sleeping"), (_story.State.Revision, ReplicaText.State(last)));
        Assert.Empty(_story.State.Unsettled);
        Assert.Empty(_story.Findings);
        Assert.Equal(ServiceCondition.ConditionSleeping, _story.ConditionOf("web"));

        _story.Cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("filler"))));
        _story.Pass(500);
        _story.Request("web", "b");
        _story.Decide();
        Assert.Equal(ServiceCondition.ConditionWaking, _story.ConditionOf("web"));
        Assert.Empty(_story.Findings);
        _story.Until("web", SleepPhase.Awake);
        Assert.Equal(last.NodeId, _story.Cluster.Live("web").Single().NodeId);
    }

    [Fact]
    public void An_open_connection_keeps_it_awake_without_log_entries()
    {
        _story.Open.Add("web");
        _story.Apply(Sleeper("web"));
        _story.Pass(3000);
        var revision = _story.State.Revision;
        _story.Pass(10 * IdleMs);
        Assert.Equal(revision, _story.State.Revision);
        Assert.Equal(
            "shop/web stays awake, because a has not seen it idle for 5 s", _story.Plan.Explain(_story["web"]));

        _story.Open.Clear();
        _story.Pass(IdleMs - 500);
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("web"));
        _story.Until("web", SleepPhase.Asleep);
    }

    [Fact]
    public void A_request_while_it_is_drowsy_keeps_the_replica()
    {
        var replica = MakeDrowsy();
        _story.Request("web");
        _story.Step();
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("web"));
        AssertKept(replica);
    }

    [Fact]
    public void A_use_that_the_leader_has_missed_keeps_the_replica()
    {
        var replica = MakeDrowsy();
        _story.Open.Add("web");
        _story.Step();
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("web"));
        AssertKept(replica);
    }

    [Fact]
    public void A_node_that_does_not_change_its_rules_ends_the_attempt()
    {
        var replica = MakeDrowsy();
        _story.Stuck.Add("b");
        _story.Pass(SleepPlan.DrowsyMs + 200);
        Assert.Equal(SleepPhase.Awake, _story.PhaseOf("web"));
        AssertKept(replica);
    }

    [Fact]
    public void A_late_decision_to_sleep_has_no_effect()
    {
        var replica = MakeDrowsy();
        var late = new SetSleep
        {
            ServiceId = "shop/web", Phase = SleepPhase.Asleep, Revision = _story["web"].Sleep.Revision,
        };
        _story.Request("web");
        _story.Step();
        _story.Until("web", SleepPhase.Drowsy);
        _story.Cluster.Do(new Operation { SetSleep = late });
        AssertKept(replica);
    }

    [Fact]
    public void A_new_leader_decides_nothing_before_the_nodes_have_reported()
    {
        MakeDrowsy();
        Assert.Empty(new SleepPlan(_story.State, SleepFacts.None, _story.Cluster.NowMs).Next());
    }

    [Fact]
    public void A_request_while_the_replica_stops_gets_a_new_one()
    {
        var replica = MakeDrowsy();
        _story.Until("web", SleepPhase.Asleep);
        _story.Request("web");
        _story.Decide();
        _story.Until("web", SleepPhase.Awake);
        Assert.NotEqual(replica, _story.Cluster.Live("web").Single(each => each.IsServing()).Id);
    }

    [Fact]
    public void A_node_that_is_down_delays_sleep_only_for_a_while()
    {
        _story.AddNode("c");
        _story.Cluster.Drain("c");
        _story.Apply(Sleeper("web"));
        _story.Stuck.Add("c");
        _story.Cluster.Cut("c");
        _story.Pass(SleepPlan.DownMs - 500);
        Assert.EndsWith(
            "c is down, and may still have clients", _story.Plan.Explain(_story["web"]), StringComparison.Ordinal);
        _story.Pass(1500);
        Assert.True(_story.Rests("web"));
    }

    [Theory, InlineData("db"), InlineData("web")]
    public void The_stop_of_an_old_replica_does_not_use_up_the_timeout(string asked)
    {
        var db = Sleeper("db").Mount("data").With(spec => spec.Container.StopGracePeriodMs = 30_000);
        var web = Needing(Sleeper("web"), "db");
        db.Sleep.TimeoutMs = web.Sleep.TimeoutMs = 3000;
        _story.Apply(db, web);
        _story.Until("db", SleepPhase.Asleep);
        var waitMs = EndpointView.Compute(_story.State, _story[asked])!.Sleep.TimeoutMs;
        _story.Request(asked);
        _story.Decide();

        _story.Cluster.Sleep(32_000);
        _story.Decide();

        Assert.Equal((SleepPhase.Waking, 33_000), (_story.PhaseOf(asked), waitMs));
        _story.Cluster.Sleep(1000);
        _story.Decide();
        Assert.Equal(SleepPhase.Failed, _story.PhaseOf(asked));
    }

    [Fact]
    public void The_timeout_is_not_extended_after_all_replicas_have_ended()
    {
        _story.ApplyAndSleep(Sleeper("web").With(spec => spec.Sleep.TimeoutMs = 3000));
        _story.Request("web");
        _story.Decide();

        _story.Cluster.Sleep(3000);
        _story.Decide();

        Assert.Equal(SleepPhase.Failed, _story.PhaseOf("web"));
    }

    [Fact]
    public void A_service_that_cannot_wake_is_an_outage_until_it_serves()
    {
        _story.ApplyAndSleep(Sleeper("web").Mount("data").With(spec => spec.Sleep.TimeoutMs = 3000));
        var home = _story.State.ReplicasOf("shop/web").All.Single().NodeId;
        _story.Cluster.Drain(home);

        _story.Until("web", SleepPhase.Failed);
        Assert.StartsWith("shop/web cannot wake: ", _story.Findings[0].Problem, StringComparison.Ordinal);
        Assert.True(_story.Findings[0].Outage);

        _story.Cluster.Drain(home, Availability.Active);
        _story.Until("web", SleepPhase.Awake);
        Assert.Empty(_story.Findings);
    }

    [Fact]
    public void A_service_stays_awake_for_the_next_SYN_of_a_client_that_has_waited()
    {
        var ledger = new SleepLedger();
        static ServiceEndpoint In(SleepPhase phase, ulong revision) => new ServiceEndpoint
        {
            Sleep = new SleepSpec { AfterMs = 1000 },
            SleepState = new SleepState { Phase = phase, Revision = revision },
        };
        ledger.Follow("web", In(SleepPhase.Asleep, 1), 0);
        ledger.Call("web", 0);
        ledger.Call("web", 7000);
        ledger.Follow("web", In(SleepPhase.Awake, 2), 8000);

        ledger.Looked("web", 2, 15_000);
        Assert.Empty(ledger.Report().Idle);
        ledger.Looked("web", 2, 30_000);
        Assert.Single(ledger.Report().Idle);
    }

    [Fact]
    public void A_change_of_the_clock_does_not_end_the_wait()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Request("web");
        _story.Decide();
        _story.Cluster.SetClock(3_600_000);
        _story.Decide();
        Assert.Equal(SleepPhase.Waking, _story.PhaseOf("web"));
    }

    [Fact]
    public void A_command_of_the_leader_wakes_it_and_keeps_it_awake()
    {
        _story.ApplyAndSleep(Sleeper("web"));
        _story.Held.Add("shop/web");
        _story.Pass(3 * IdleMs);
        Assert.Equal("shop/web stays awake, because a command runs in it", _story.Plan.Explain(_story["web"]));
    }

    [Fact]
    public void Servers_of_an_earlier_release_keep_the_operation_out() => Assert.Equal(
        RefusalKind.Invalid,
        DataCluster.Start(level: FormatLevel.Third).Propose(new Operation { SetSleep = new SetSleep() }).Refusal.Kind);

    private string MakeDrowsy()
    {
        _story.Apply(Sleeper("web"));
        _story.Until("web", SleepPhase.Drowsy);
        return _story.Cluster.Live("web").Single().Id;
    }

    private void AssertKept(string replica) =>
        Assert.Equal(DesiredState.DesiredRunning, _story.State.Replicas[replica].Desired);
}
