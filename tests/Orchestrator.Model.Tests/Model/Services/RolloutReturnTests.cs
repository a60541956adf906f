using Orchestrator.Model;
using Orchestrator.Tests.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

/// <summary>A return to an earlier version is refused if its networks or ports are not available any more.</summary>
public sealed class RolloutReturnTests
{
    private readonly FakeCluster _cluster = new();

    public RolloutReturnTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    [Fact]
    public void A_version_whose_network_is_gone_is_refused()
    {
        Apply(On(Specs.Service("web", 2), "front"), "front", "default");
        Apply(Specs.Service("web", 2, "next"), "default");
        Assert.Equal("service shop/web: version 1 is on network shop_front, which is gone", Undo().Refusal.Message);
    }

    [Fact]
    public void A_rollback_keeps_the_number_of_replicas()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        Apply(Specs.Service("web", 1), "default");
        Apply(Specs.Service("web", 1, "next"), "default");
        _cluster.Do(new Operation { ScaleService = new ScaleService { ServiceId = "shop/web", Replicas = 4 } });

        Assert.Null(Undo().Refusal);

        Assert.Equal((1, 4), (Web.Version, Web.Spec.Replicas));
    }

    [Fact]
    public void A_version_on_another_network_gets_its_virtual_IP_there()
    {
        Apply(On(Specs.Service("web", 2), "front"), "front", "default");
        Apply(Specs.Service("web", 2, "next"), "front", "default");
        Assert.Equal(["shop_default"], Web.VirtualIps.Keys);
        Assert.Null(Undo().Refusal);
        _cluster.Settle(2000);
        Assert.Equal(["shop_front"], Web.VirtualIps.Keys);
    }

    [Fact]
    public void A_version_whose_port_has_been_taken_is_refused_and_not_rolled_back_to()
    {
        var port = new PortSpec { Target = 80, Published = 8080 };
        var policy = new RolloutPolicy { FailureAction = FailureAction.Rollback };
        Apply(Specs.Service("web", 1).With(s => s.Ports.Add(port)).With(s => s.Update = policy), "default");
        Apply(Specs.Service("web", 1, "next").With(s => s.Update = policy), "default");
        _cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("taker").With(s => s.Ports.Add(port)))));
        _cluster.Settle(2000);
        Assert.Contains("publishes a port that other/taker has taken since", Undo(1).Refusal.Message, StringComparison.Ordinal);
        _cluster.Do(new Operation { RemoveService = new() { ServiceId = "other/taker" } });
        _cluster.Settle(2000);
        Assert.Null(Undo(1).Refusal);
    }

    [Fact]
    public void A_version_that_is_being_returned_to_stays_a_good_one()
    {
        Apply(Specs.Service("web", 2), "default");
        Apply(Specs.Service("web", 2, "broken"), "default");
        Undo();
        // The next version is applied before the return to version 1 is complete.
        Apply(Specs.Service("web", 2, "hotfix"), settles: false, "default");
        Assert.Equal([2, 1], Web.History.Where(v => v.Good).Select(v => v.Version));
    }

    [Fact]
    public void Versions_that_want_each_others_company_do_not_end_the_scheduler()
    {
        var (a, b) = (Specs.Service("a").With(s => s.Affinity.Add("b")), Specs.Service("b"));
        _cluster.Do(Specs.Put(Specs.Stack("shop", a, b)));
        _cluster.Settle(2000);
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("a", 1, "next"), Specs.Service("b").With(s => s.Affinity.Add("a")))));
        _cluster.Settle(2000);
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/a", Verb = RolloutVerb.RolloutUndo } });
        _cluster.Settle(2000);
        Assert.Equal(1, _cluster.Running("shop/a"));
    }

    [Fact]
    public void A_job_on_every_node_is_not_done_again_by_a_node_that_was_away()
    {
        Apply(Specs.Service("web", 1, "once").With(s => (s.Mode, s.Restart) = (ServiceMode.Global, new() { Condition = RestartCondition.OnFailure })), "default");
        var done = _cluster.State.Replicas.Keys.ToList();
        Assert.Equal(2, done.Count);
        _cluster.Cut("a");
        _cluster.Settle(2000);
        _cluster.Return("a");
        _cluster.Settle(2000);
        Assert.Equal(done, _cluster.State.Replicas.Keys);
    }

    [Fact]
    public void A_good_version_returns_although_its_migration_fails_the_second_time()
    {
        Migrate("first", exitCode: 0);
        _cluster.Settle(2000);
        Migrate("second", exitCode: 0);

        Migrate("first", exitCode: 1, reverts: true);
        _cluster.Do(Specs.Scale("shop/web", 3));
        _cluster.Settle(2000);

        Assert.Equal(3, _cluster.Running("shop/web"));
    }

    [Fact]
    public void Scaling_a_failed_version_to_zero_does_not_make_it_a_good_one()
    {
        FailUpdate(FailureAction.Pause);
        _cluster.Do(Specs.Scale("shop/web", 0));
        _cluster.Settle();
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 1, "third"))));

        Undo();

        Assert.Equal(1, Web.Version);
    }

    [Fact]
    public void An_undo_after_an_automatic_rollback_does_not_bring_the_failed_version_back()
    {
        FailUpdate(FailureAction.Rollback);

        Assert.Contains("were undone or have failed", Undo().Refusal?.Message);
    }

    private void FailUpdate(FailureAction action)
    {
        _cluster.Apply(Specs.Service("web"));
        _cluster.Settle(2000);
        var next = Specs.Service("web", 1, "next");
        next.Update = new RolloutPolicy { FailureAction = action, MonitorMs = 60_000 };
        _cluster.Do(Specs.Put(Specs.Stack("shop", next)));
        _cluster.Settle();
        _cluster.End(_cluster.Live("web").Single(), exitCode: 1);
        _cluster.Settle();
    }

    private void Migrate(string image, int exitCode, bool reverts = false)
    {
        var job = Specs.Service("migrate", image: image);
        job.Restart = new RestartPolicy { Condition = RestartCondition.None };
        var web = Specs.Service("web", image: image).With(spec => spec.DependsOn.Add(
            new Dependency { Service = "migrate", Condition = DependencyCondition.ServiceCompletedSuccessfully }));
        var put = Specs.Put(Specs.Stack("shop", job, web));
        put.PutStack.Reverts = reverts;
        _cluster.Do(put);
        _cluster.Settle();
        _cluster.End(_cluster.Live("migrate").Single(), exitCode);
    }

    private Service Web => _cluster.State.Services["shop/web"];

    private ChangeResult Undo(int version = 0) =>
        _cluster.Propose(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo, ToVersion = version } });

    private void Apply(ServiceSpec web, params string[] networks) => Apply(web, settles: true, networks);

    private void Apply(ServiceSpec web, bool settles, params string[] networks)
    {
        var stack = Specs.Stack("shop", web);
        stack.Networks.Clear();
        stack.Networks.AddRange(networks.Select(n => new NetworkSpec { Name = n }));
        _cluster.Do(Specs.Put(stack));
        if (settles)
            _cluster.Settle(2000);
    }

    private static ServiceSpec On(ServiceSpec service, string network) => service.With(s => s.Networks.Add(new NetworkAttachment { Network = network }));
}
