using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Validation;
using Xunit;
using static Orchestrator.Tests.Model.Isolating.IsolatingCluster;

namespace Orchestrator.Tests.Model.Isolating;

public sealed class DemandTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public DemandTests() => _cluster.Offer("a");

    private Service Web => _cluster.State.Services["shop/web"];

    private IEnumerable<string> Running => _cluster.Live("web").Where(replica => replica.IsPlaced())
        .Select(replica => $"{replica.Spec.Container.Image} {replica.Spec.Container.Isolation}").Order();

    [Fact]
    public void A_demand_replaces_only_weaker_replicas_and_its_end_restores_the_written_level()
    {
        Apply(Specs.Service("web"), Specs.Service("db").At(Isolation.Sandbox));
        var db = _cluster.Live("db").Single().Id;

        Do(Demand(Isolation.User));
        Assert.Equal(["app User"], Running);
        Do(Demand(Isolation.None));

        Assert.Equal(["app None"], Running);
        Assert.Equal(db, _cluster.Live("db").Single().Id);
        Assert.Empty(_cluster.State.Accounts.Policies);
    }

    [Fact]
    public void A_failed_successor_waits_for_the_restart_delay()
    {
        Apply(Specs.Service("web").With(web => (web.Restart, web.Update) =
            (new RestartPolicy { DelayMs = 3000 }, new RolloutPolicy { Order = RolloutOrder.StartFirst })));
        _cluster.Do(Demand(Isolation.User));
        while (_cluster.Live("web").Count(replica => replica.IsServing()) < 2)
            _cluster.Step();

        _cluster.End(_cluster.Live("web")[^1], 1);
        _cluster.Reconcile();

        Assert.Equal(_cluster.NowMs + 3000, _cluster.Live("web")[^1].NotBeforeMs);
    }

    [Fact]
    public void Writing_the_demanded_level_into_the_file_replaces_nothing()
    {
        Do(Demand(Isolation.User));
        Apply(Specs.Service("web"));
        Apply(Specs.Service("web").At(Isolation.User));
        Do(Demand(Isolation.None));

        Assert.Equal((1, Isolation.User), (Web.Version, Web.Spec.Container.Isolation));
    }

    [Fact]
    public void A_client_cannot_choose_the_fields_of_a_demand()
    {
        Do(Demand(new DemandsUpdate { Isolation = Isolation.User, Egress = new EgressList() }));
        var sent = new ServiceSpec(Specs.Service("web"))
        {
            DemandedEgress = new EgressList { Allowed = { "0.0.0.0/0" } },
            Raised = new RaisedIsolation { Demanded = Isolation.User },
        };

        Apply(sent);
        Do(new Operation { StartRun = new StartRun { Stack = "shop", Spec = sent, Suffix = "r1" } });

        Assert.Equal(
            [(Isolation.User, 0), (Isolation.User, 0)],
            _cluster.State.Replicas.Values.Select(
                replica => (replica.Spec.Container.Isolation, replica.Spec.DemandedEgress.Allowed.Count)));
    }

    [Fact]
    public void A_demand_and_a_conflicting_setting_exclude_each_other_in_both_orders()
    {
        var open = Specs.Put(Specs.Stack("shop", Specs.Service("web").With(s => s.Container.Privileged = true)));
        Do(open);
        Assert.Contains("service web: privileged cannot", RefusalOf(Demand(Isolation.User)));
        Apply(Specs.Service("web"));
        Do(Demand(Isolation.User));

        Assert.Contains("the cluster's owner demands", RefusalOf(open));
        Assert.Contains("privileged cannot", RefusalOf(Steer(RolloutVerb.RolloutUndo, 1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void At_level_four_a_rollback_by_hand_keeps_the_demand(bool isBlueGreen)
    {
        StayAtLevelFour();
        var policy = new RolloutPolicy { BlueGreen = isBlueGreen };
        Apply(Specs.Service("web", image: "one").With(spec => spec.Update = policy));
        Apply(Specs.Service("web", image: "two").With(spec => spec.Update = policy));
        Do(Demand(Isolation.User));

        Assert.Contains("differs only in the demands", RefusalOf(Steer(RolloutVerb.RolloutUndo)));
        Do(Steer(RolloutVerb.RolloutUndo, 1));

        Assert.Equal(["one User"], Running);
    }

    [Fact]
    public void At_level_four_a_failed_update_does_not_return_to_a_weaker_version()
    {
        StayAtLevelFour();
        Apply(Specs.Service("web"));
        _cluster.Do(Demand(Isolation.User));

        _cluster.Apply(Specs.Service("web", image: "bad")
            .With(spec => spec.Update = new RolloutPolicy { FailureAction = FailureAction.Rollback }));

        Assert.Contains("not rolled back: version 1 has less isolation", Web.Rollout.Message);
    }

    [Fact]
    public void At_level_four_a_paused_rollout_starts_no_weaker_replica_and_the_remedy_of_the_doctor_works()
    {
        StayAtLevelFour();
        Apply(Specs.Service("web", 2));
        Do(Demand(Isolation.User), Steer(RolloutVerb.RolloutPause));

        _cluster.End(_cluster.Live("web")[0], 1);
        Do(Specs.Scale("shop/web", 3));

        Assert.Equal(["app None", "app User", "app User"], Running);
        Assert.Contains(
            "orc stack stop shop", IsolationFindings.Of(_cluster.State, _cluster.NowMs + 60_000).Single().Remedy);
        Do(new Operation { SwitchStack = new SwitchStack { Name = "shop", Stopped = true } });
        Do(new Operation { SwitchStack = new SwitchStack { Name = "shop" } });
        Assert.Equal(["app User", "app User", "app User"], Running);
        Assert.Empty(IsolationFindings.Of(_cluster.State, _cluster.NowMs));
    }

    [Fact]
    public void A_preview_gets_the_highest_level_and_the_list_of_its_parent()
    {
        Do(Demand(new DemandsUpdate { Previews = Isolation.User }, StackDemands.AllStacks));
        Do(Demand(new DemandsUpdate { Previews = Isolation.Sandbox, Egress = new EgressList() }));
        string[] stacks = ["shop", "shop.pr", "bank", "bank.pr"];

        Assert.Equal(
            [(Isolation.None, true), (Isolation.Sandbox, true), (Isolation.None, false), (Isolation.User, false)],
            stacks.Select(_cluster.State.Accounts.DemandsOn).Select(on => (on.Isolation, on.Egress is not null)));
    }

    [Fact]
    public void Below_level_four_the_state_ignores_a_demand()
    {
        var old = new FakeCluster();
        old.Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = FormatLevel.Third } });

        old.Do(Demand(Isolation.User));

        Assert.Empty(old.State.Accounts.Policies);
    }

    [Fact]
    public void A_demand_is_refused_for_a_service_that_could_never_start_with_it()
    {
        Apply(Specs.Service("web").With(spec => spec.Limits = new Resources { MemoryBytes = 12 << 20 }));
        Assert.Contains("at least 32M", RefusalOf(Demand(Isolation.Sandbox)));

        var hidden = new MountSpec { Type = MountType.Bind, Source = "/dev/null", Target = "/etc/x" };
        Apply(Specs.Service("web").With(spec => spec.Container.Mounts.Add(hidden)));
        Assert.Contains("cannot be mapped (/etc/x)", RefusalOf(Demand(Isolation.User)));
    }

    [Theory, InlineData(Isolation.Sandbox, false, 1), InlineData(Isolation.Sandbox, true, 1)]
    [InlineData(Isolation.User, false, 0)]
    public void A_sandbox_beside_another_user_of_its_volume_gets_a_warning(Isolation level, bool onlyReads, int count)
    {
        var (web, job) = (Specs.Service("web"), Specs.Service("job"));
        web.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data" });
        job.Container.Mounts.Add(new MountSpec { Source = "data", Target = "/data", ReadOnly = onlyReads });
        Do(Specs.Put(Specs.Stack("shop", web, job).With(stack => stack.Volumes.Add(new VolumeSpec { Name = "data" }))));

        Do(Demand(level));

        Assert.Equal(count, IsolationFindings.Warnings(_cluster.State, Web).Count());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_sidecar_strands_only_an_owner_that_keeps_its_old_version(bool isBlueGreen)
    {
        Apply(Specs.Service("web").With(spec => spec.Update = new RolloutPolicy { BlueGreen = isBlueGreen }));
        var sidecar = new Service(Web) { Spec = { NetworkMode = "service:web" } };
        Assert.Equal(isBlueGreen, IsolationFindings.FindStrandedOwner(_cluster.State, sidecar) is not null);
    }

    [Fact]
    public void A_demand_on_all_stacks_holds_for_present_and_later_ones()
    {
        _cluster.Offer("a", isCurrent: true);
        Apply(Specs.Service("web"));

        Do(Demand(new DemandsUpdate { Isolation = Isolation.User, Egress = ListOf("*") }, StackDemands.AllStacks));
        Do(Specs.Put(Specs.Stack("bank", Specs.Service("api"))));

        Assert.Equal(
            [(Isolation.User, ListOf("*")), (Isolation.User, ListOf("*"))],
            _cluster.State.Services.Values.Select(each => (each.Spec.Container.Isolation, each.Spec.DemandedEgress)));
        Do(Demand(new DemandsUpdate { Isolation = Isolation.None, Egress = ListOf("db.test") }));
        Assert.Equal((Isolation.User, ListOf("db.test")), (Web.Spec.Container.Isolation, Web.Spec.DemandedEgress));
    }

    [Fact]
    public void A_stack_with_a_conflict_blocks_a_demand_on_all_until_it_is_exempt()
    {
        var all = Demand(new DemandsUpdate { Isolation = Isolation.User }, StackDemands.AllStacks);
        Apply(Specs.Service("web").With(spec => spec.Container.Privileged = true));
        Assert.Contains("orc stack demand shop --exempt on", RefusalOf(all));

        Do(Demand(new DemandsUpdate { Exempt = true }), all);

        Assert.Equal(["app None"], Running);
        Assert.Contains("privileged cannot", RefusalOf(Demand(new DemandsUpdate { Exempt = false })));
    }

    [Fact]
    public void At_level_four_the_state_refuses_what_the_earlier_release_refuses()
    {
        StayAtLevelFour();
        var open = Specs.Service("web").With(spec => spec.Egress = ListOf("*:443"));

        Assert.NotNull(RefusalOf(Demand(new DemandsUpdate { Isolation = Isolation.User }, StackDemands.AllStacks)));
        Assert.Contains("earlier release", RefusalOf(Demand(new DemandsUpdate { Egress = ListOf("*") })));
        Assert.Contains("earlier release", RefusalOf(Specs.Put(Specs.Stack("shop", open))));
        Do(Demand(new DemandsUpdate { Exempt = true }));
        Assert.Empty(_cluster.State.Accounts.Policies);
    }

    private static EgressList ListOf(string entry) => new EgressList { Allowed = { entry } };

    private static Operation Steer(RolloutVerb verb, int version = 0) =>
        new Operation { SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = verb, ToVersion = version } };

    private void StayAtLevelFour() =>
        _cluster.Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = FormatLevel.Fourth } });

    private string? RefusalOf(Operation operation) => _cluster.Propose(operation).Refusal?.Message;

    private void Apply(params ServiceSpec[] services) => Do(Specs.Put(Specs.Stack("shop", services)));

    private void Do(params Operation[] operations)
    {
        _cluster.Do(operations);
        _cluster.Settle(patienceMs: 70_000);
    }
}
