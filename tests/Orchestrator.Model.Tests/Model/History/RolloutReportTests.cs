using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.History;
using Xunit;

namespace Orchestrator.Tests.Model.History;

public sealed class RolloutReportTests
{
    private readonly FakeCluster _cluster = new FakeCluster();
    private VersionRequests _requests = VersionRequests.None;

    public RolloutReportTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
        Apply("v1");
        Apply("v2");
    }

    private Service Web => _cluster.State.Services["shop/web"];

    private RolloutReport Report => RolloutReports.Of(_cluster.State, Web, _requests);

    [Fact]
    public void A_canary_is_compared_with_the_old_version_over_the_same_time()
    {
        Measure(Node((9000, 900), default), Node((9100, 900), (20, 10)));
        Measure(Node((9100, 900), (20, 10)), Node((9200, 901), (40, 20)));

        var (present, old) = (Report.Present, Report.Old);
        Assert.Equal(["image: v1 -> v2"], Report.Changes);
        Assert.Equal((2, 1, 40L, 20L), (present.Version, present.Serving, present.Requests, present.Errors));
        Assert.Equal((1, 2, 200L, 1L), (old.Version, old.Serving, old.Requests, old.Errors));
        Assert.InRange(present.Latency, 0.001, 0.002);
        Assert.Equal(TrafficVerdict.MoreErrors, Report.Verdict);
    }

    [Fact]
    public void Nodes_learn_the_version_of_each_backend() => Assert.Equal(
        _cluster.Live("web").Select(replica => replica.SpecRevision).Order(),
        EndpointView.Compute(_cluster.State, Web)!.Networks[0].Backends.Select(one => one.SpecRevision).Order());

    [Fact]
    public void Restarts_and_nonsense_of_nodes_add_no_wrong_requests()
    {
        Measure(Node((500, 0), (70, 0)), Node((3, 0), (2, 0)));
        Measure(new NodeCounters(), Node((9000, 0), (900, 0)));
        Measure(Node(default, default), Node((long.MaxValue, -5), (0, 77)));

        Assert.Equal((3L, 2L, 2L), (Report.Old.Requests, Report.Present.Requests, Report.Present.Errors));
    }

    [Fact]
    public void Old_requests_and_those_of_a_replaced_canary_are_forgotten()
    {
        Measure(Node(default, default), Node((60, 0), (60, 0)));
        _cluster.Sleep(VersionRequests.KeptMs);
        Measure(Node(default, default), Node((1, 0), (1, 0)));
        Assert.Equal((1L, TrafficVerdict.TooFew), (Report.Old.Requests, Report.Verdict));

        Apply("v3");

        Assert.Equal((1, 0L, 0L), (Report.Old.Version, Report.Old.Requests, Report.SinceMs));
        Assert.Equal(
            [(2, false, "image: v3 -> v2"), (1, true, "image: v3 -> v1")],
            Report.Earlier.Select(old => (old.Version, old.Usual, old.Changes.Single())));
    }

    [Fact]
    public void A_report_says_why_it_compares_nothing()
    {
        _cluster.Apply(Specs.Service("web", 3, "v3").With(s => s.Update = new RolloutPolicy { Canary = 1 }));
        Assert.Equal(TrafficVerdict.NoRoute, Report.Verdict);

        Apply("v4", new RolloutPolicy { BlueGreen = true, ManualPromotion = true });
        Assert.Equal((TrafficVerdict.NoTraffic, 3, 0), (Report.Verdict, Report.Present.Ready, Report.Present.Serving));

        Assert.Null(Promote(0));
        _cluster.Settle(5000);
        Assert.Equal((TrafficVerdict.None, true), (Report.Verdict, Report.Old is null));
    }

    [Theory]
    [InlineData(0, 0, 1, 900, 0, TrafficVerdict.TooFew)]
    [InlineData(900, 900, 1, 0, 0, TrafficVerdict.TooFew)]
    [InlineData(49, 0, 1, 900, 0, TrafficVerdict.TooFew)]
    [InlineData(6, 6, 1, 60, 0, TrafficVerdict.MoreErrors)]
    [InlineData(100, 7, 1, 900, 45, TrafficVerdict.Alike)]
    [InlineData(100, 100, 1, 900, 900, TrafficVerdict.Alike)]
    [InlineData(9_000_000, 95_000, 1, 9_000_000, 90_000, TrafficVerdict.Alike)]
    [InlineData(100, 0, 4, 900, 0, TrafficVerdict.Alike)]
    [InlineData(100, 0, 40, 900, 0, TrafficVerdict.Slower)]
    public void Chance_and_small_differences_are_no_verdict(
        long requests, long errors, int ms, long oldRequests, long oldErrors, TrafficVerdict expected) =>
        Assert.Equal(expected, RolloutReports.Judge(
            new VersionTraffic { Requests = requests, Errors = errors, Latency = ms / 1e3 },
            new VersionTraffic { Requests = oldRequests, Errors = oldErrors, Latency = 1e-3 }));

    [Fact]
    public void Only_the_version_that_the_user_has_read_is_promoted()
    {
        var read = Report.SpecRevision;
        Apply("v3");

        Assert.Contains("has changed to version 3 meanwhile", Promote(read)?.Message);
        Assert.False(Web.Rollout.Promoted);
        Assert.Null(Promote(Report.SpecRevision));
    }

    private Refusal? Promote(ulong read) => _cluster.Propose(new Operation
    {
        SteerRollout = new() { ServiceId = Web.Id, Verb = RolloutVerb.RolloutPromote, ExpectedSpecRevision = read },
    }).Refusal;

    private void Apply(string image, RolloutPolicy? policy = null)
    {
        _cluster.Apply(Specs.Service("web", 3, image).Route("shop.example.com")
            .With(service => service.Update = policy ?? new RolloutPolicy { Canary = 1 }));
        _cluster.Settle(5000);
    }

    private void Measure(NodeCounters before, NodeCounters now) =>
        _requests = _requests.Next(_cluster.State.Services, [(before, now)], _cluster.NowMs);

    private NodeCounters Node((long, long) old, (long, long) canary) =>
        new NodeCounters { Versions = { Count(Web.History[0].SpecRevision, old), Count(Web.SpecRevision, canary) } };

    private RouteCounters Count(ulong specRevision, (long Requests, long Errors) totals) => new RouteCounters
    {
        Service = Web.Id, SpecRevision = specRevision, Requests = totals.Requests, Errors = totals.Errors,
        Latencies = { 0, 0, 0, 0, totals.Requests },
    };
}
