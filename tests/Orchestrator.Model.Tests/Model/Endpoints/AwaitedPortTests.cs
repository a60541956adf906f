using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Xunit;

namespace Orchestrator.Tests.Model.Endpoints;

public sealed class AwaitedPortTests
{
    private readonly FakeCluster _cluster = new FakeCluster();

    public AwaitedPortTests() => _cluster.AddNode("a");

    [Theory, InlineData(80), InlineData(8080)]
    public void A_new_version_awaits_its_port_of_each_entry_at_which_the_old_one_listened(int port)
    {
        _cluster.Apply(Web("one", 80));
        _cluster.Listen(_cluster.Live("web")[0], 80, 9100);

        Assert.Equal([port], AwaitedBy(Specs.Put(Specs.Stack("shop", Web("two", port)))));
    }

    [Fact]
    public void A_version_that_was_replaced_during_its_watch_also_tells_the_ports()
    {
        var watch = new RolloutPolicy { Order = RolloutOrder.StopFirst, MonitorMs = 600_000 };
        _cluster.Apply(Web("one", 80));
        _cluster.Do(Specs.Put(Specs.Stack("shop", Web("two", 80).With(web => web.Update = watch))));
        RunAWhile();
        var watched = Assert.Single(_cluster.Live("web"));
        _cluster.Listen(watched, 80);

        _cluster.Do(Specs.Put(Specs.Stack("shop", Web("three", 80).With(web => web.Update = watch))));
        RunAWhile();

        var next = new Replica(Assert.Single(_cluster.Live("web"))) { Observed = new Observed() };
        Assert.Equal(("two", "three"), (watched.Spec.Container.Image, next.Spec.Container.Image));
        Assert.Equal([80], AwaitedPorts.Of(_cluster.State, next));
    }

    [Fact]
    public void A_port_on_which_nothing_has_listened_delays_nothing()
    {
        _cluster.Apply(Web("one", 80));

        Assert.Empty(AwaitedBy(Specs.Put(Specs.Stack("shop", Web("two", 80)))));
    }

    [Fact]
    public void An_added_replica_awaits_a_route_that_an_edit_has_added()
    {
        _cluster.Apply(Specs.Service("web", image: "one"));
        _cluster.Listen(_cluster.Live("web")[0], 80);
        _cluster.Apply(Web("one", 80));

        Assert.Equal([80], AwaitedBy(Specs.Scale("shop/web", 2)));
    }

    [Fact]
    public void A_replica_is_ready_when_all_awaited_ports_are_open()
    {
        var waiting = PortReports.Begin(new Observed { StartedMs = 1000 }, [80, 81]);

        var half = PortReports.After(waiting, [80, 81], [80], ageMs: 100, nowMs: 1100);
        var ready = PortReports.After(half, [80, 81], [80, 81], ageMs: 3000, nowMs: 4000);

        Assert.Equal((true, "it does not listen on port 81"), (half.NotReady, half.Message));
        Assert.Equal((false, "", 3000), (ready.NotReady, ready.Message, PortReports.DelayMs(ready)));
    }

    [Fact]
    public void A_replica_that_does_not_listen_never_gets_ready()
    {
        var waiting = PortReports.Begin(new Observed(), [80]);

        var late = PortReports.After(waiting, [80], [8080], ageMs: 3_600_000, nowMs: 3_601_000);

        Assert.Equal((true, 80), (late.NotReady, Assert.Single(late.MissingPorts)));
    }

    [Theory, InlineData(PortReports.GraceMs - 1, true), InlineData(PortReports.GraceMs, false)]
    public void The_wait_for_a_quiet_port_ends_soon_after_another_one_listens(long listeningMs, bool waits)
    {
        var next = PortReports.After(PortReports.Begin(new Observed(), [80, 81]), [80, 81], [80], 5000, 1, listeningMs);

        Assert.Equal((waits, 81), (next.NotReady, Assert.Single(next.MissingPorts)));
    }

    [Theory, InlineData(80, true), InlineData(443, false), InlineData(9100, false)]
    public void A_program_with_a_route_has_begun_when_it_listens_for_the_route(int open, bool hasBegun) =>
        Assert.Equal(hasBegun, PortReports.HasBegun(Web("one", 80), [80, 443], [open]));

    [Fact]
    public void A_route_that_has_never_served_does_not_hold_back_the_other_ports() =>
        Assert.True(PortReports.HasBegun(Web("one", 80), [443], [443]));

    [Theory, InlineData(1, true), InlineData(2, false)]
    public void A_waiting_replica_gets_the_traffic_of_its_open_ports_if_no_other_serves(int replicas, bool isBackend)
    {
        _cluster.Apply(Web("one", 80).With(web => web.Replicas = replicas));
        var waiting = _cluster.Live("web")[0];

        Report(waiting, PortReports.After(PortReports.Begin(waiting.Observed, [80, 443]), [80, 443], [80], 1, 1));

        var backends = EndpointView.Compute(_cluster.State).Single().Networks[0].Backends;
        Assert.Equal(isBackend, PortBackends.Of(backends, 80).Any(backend => backend.ReplicaId == waiting.Id));
        Assert.DoesNotContain(PortBackends.Of(backends, 443, canWait: true), each => each.ReplicaId == waiting.Id);
    }

    [Theory]
    [InlineData(8080, 70_000, "web.1 listens on port 8080, but not on port 80")]
    [InlineData(9100, 70_000, "")]
    [InlineData(9100, 610_000, "no replica became ready")]
    public void A_version_that_opens_none_of_the_ports_is_rolled_back(int port, long afterMs, string reason)
    {
        _cluster.Apply(Web("one", 80));
        _cluster.Listen(_cluster.Live("web")[0], 80, 9100);
        var deaf = Web("two", 80).With(web => web.Update.FailureAction = FailureAction.Rollback);
        _cluster.Do(Specs.Put(Specs.Stack("shop", deaf)));
        while (_cluster.Live("web").Count(replica => replica.IsServing()) < 2)
            _cluster.Step();
        var next = _cluster.Live("web").MaxBy(replica => replica.CreatedRevision)!;
        Report(next, PortReports.After(PortReports.Begin(next.Observed, [80]), [80], [port], 1, 1));

        _cluster.Sleep(afterMs);
        _cluster.Reconcile();

        var web = _cluster.State.Services["shop/web"];
        Assert.Equal(reason.Length > 0 ? "one" : "two", web.Spec.Container.Image);
        Assert.Contains(reason, web.History[^1].Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_health_check_takes_the_place_of_the_wait() =>
        Assert.False(PortReports.Begin(new Observed { Health = Health.Starting }, [80]).NotReady);

    [Fact]
    public void A_node_that_cannot_list_ports_ends_the_wait() =>
        Assert.False(PortReports.After(PortReports.Begin(new Observed(), [80]), [80], null, 0, 1).NotReady);

    [Fact]
    public void A_report_has_a_limited_number_of_ports()
    {
        var report = new Observed { OpenPorts = { Enumerable.Range(-5, 1000) } };

        PortReports.Limit(report);

        Assert.Equal(PortReports.MaxPorts, report.OpenPorts.Count(port => port > 0));
    }

    private void RunAWhile()
    {
        for (var step = 0; step < 20; step++)
            _cluster.Step();
    }

    private void Report(Replica replica, Observed observed) => _cluster.Do(new Operation
    {
        SetObserved = new SetObserved { ReplicaId = replica.Id, NodeId = replica.NodeId, Observed = observed },
    });

    private IReadOnlyList<int> AwaitedBy(Operation change)
    {
        _cluster.Do(change);
        _cluster.Reconcile();
        return AwaitedPorts.Of(_cluster.State, _cluster.Live("web").MaxBy(replica => replica.CreatedRevision)!);
    }

    private static ServiceSpec Web(string image, int port) => new ServiceSpec(Specs.Service("web", image: image))
    {
        Http = { new HttpRoute { Host = "shop.test", Path = "/", Port = port } },
        Ports = { new PortSpec { Published = 8443, Target = 443 } },
        Update = new RolloutPolicy { Order = RolloutOrder.StartFirst },
    };
}
