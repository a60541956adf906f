using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Planning;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model.Sleeping;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Planning.Forecasts;

namespace Orchestrator.Tests.Model.Planning;

public sealed class LossForecastTests
{
    private static readonly string Digest = $"sha256:{new string('a', 64)}";

    [Fact]
    public void Each_service_gets_the_fate_that_the_real_loss_gives_it()
    {
        var cluster = StartOnA(
            Specs.Service("web", 2), Specs.Service("search").Reserve(0, 12_288), Specs.Service("db").Mount("data"),
            Specs.Service("agent").With(spec => spec.Mode = ServiceMode.Global));

        var forecast = cluster.Without("a");

        Assert.Equal(
            ["Stays 1/2", "Waits 0/1", "Waits 0/1", "Moves 2/2 b"],
            "agent db search web".Split(' ').Select(forecast.Brief));
        Assert.Equal("volume shop_data is on a, and has no standby", forecast.Of("db").Reason);
        Assert.Contains("1 node lacks 12 GiB to reserve", forecast.Of("search").Reason, StringComparison.Ordinal);
        Assert.Equal("add a worker, or lower deploy.resources.reservations", forecast.Of("search").Remedy);
        Assert.Equal((false, "shop/db and shop/search would stop"), (forecast.Survives, forecast.Summary));
        Assert.True(cluster.Without("b").Survives);
        cluster.PowerOff("a");
        cluster.Settle(60_000);
        Assert.All(forecast.Services, fate => Assert.Equal(fate.Remaining, cluster.Running(fate.Service)));
    }

    [Fact]
    public void A_service_that_is_down_already_is_no_cost_of_the_loss_but_ends_the_survival()
    {
        var cluster = StartOnA(Specs.Service("huge").Reserve(0, 65_536), Specs.Service("web"));

        var forecast = cluster.Without("a");

        Assert.Equal(("Stays 0/0", false), (forecast.Brief("huge"), forecast.Survives));
        Assert.Equal("shop/huge is down already", forecast.Summary);
    }

    [Fact]
    public void A_replica_that_keeps_failing_is_not_expected_to_recover()
    {
        var cluster = StartOnA(Specs.Service("web"));
        for (var failures = 0; failures < 4; failures++)
        {
            while (cluster.Running("shop/web") == 0)
                cluster.Step();
            cluster.End(cluster.Live("web").Single(), exitCode: 1);
            cluster.Step();
        }

        Assert.Equal("Stays 0/0", cluster.Without("a").Brief("web"));
    }

    [Fact]
    public void A_label_takes_all_of_its_nodes_even_if_they_seem_cut_off()
    {
        var cluster = StartOnA(Specs.Service("web", 3));
        foreach (var node in "cd")
            cluster.AddNode($"{node}", memoryMiB: 65_536, labels: [new("zone", "north")]);

        var forecast = cluster.Without("zone=north");

        Assert.Equal(["a", "c", "d"], forecast.Machines);
        Assert.Equal("Moves 3/3 b", forecast.Brief("web"));
        Assert.True(MachineSet.Find(cluster.State, "zone=south").IsEmpty);
    }

    [Fact]
    public void A_service_of_a_lower_priority_loses_its_room_on_another_node()
    {
        var pay = Specs.Service("pay").Reserve(0, 6144).With(spec => (spec.Priority, spec.Preempts) = (50, true));
        var cluster = StartOnA(pay);
        cluster.Apply(pay, Specs.Service("batch").Reserve(0, 6144).With(s => s.Constraints.Add("node.hostname==b")));

        var forecast = cluster.Without("a");

        Assert.Equal(("Moves 1/1 b", "Waits 0/1"), (forecast.Brief("pay"), forecast.Brief("batch")));
        Assert.Equal("a service with a higher priority takes its room", forecast.Of("batch").Reason);
    }

    [Fact]
    public void A_move_names_its_delay_and_the_files_that_stay_behind()
    {
        var cluster = StartOnA(
            Specs.Service("once").With(spec => (spec.StableIdentity, spec.FenceAfterMs) = (true, 3_600_000)),
            Specs.Service("cache", image: "redis").With(spec => spec.Container.UnnamedVolumes.Add("/data")));

        var forecast = cluster.Without("a");

        Assert.Equal(("Moves 1/1 b", "Moves 1/1 b"), (forecast.Brief("once"), forecast.Brief("cache")));
        Assert.Equal("it must not run twice, so it takes 60.3 min", forecast.Of("once").Reason);
        Assert.StartsWith("it begins without the files", forecast.Of("cache").Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(60_000, 2000, "a", "FailsOver 1/1 b", "up to 32 s of writes are lost")]
    [InlineData(60_000, 40_000, "a", "Waits 0/1", "up to 70 s of writes would be lost, and max_loss is 60 s")]
    [InlineData(0, 2000, "a", "Waits 0/1", "x-orc-standby has no max_loss")]
    [InlineData(60_000, 2000, "a b", "Waits 0/1", "b is down")]
    public void A_standby_takes_over_only_as_its_plan_allows(
        long maxLossMs, long lagMs, string lost, string fate, string reason)
    {
        var story = new StandbyStory(maxLossMs, extends: true);
        story.ReportCopy("b");
        story.Pass(lagMs);

        var forecast = story.Cluster.Without(lost, story.Cluster.Facts(story.Facts));

        Assert.Equal(fate, forecast.Brief("db"));
        Assert.EndsWith(reason, forecast.Of("db").Reason, StringComparison.Ordinal);
    }

    [Theory, InlineData(7000, 0, true), InlineData(9000, 0, false), InlineData(7000, 2000, false)]
    public void The_measured_memory_must_fit_although_nothing_is_reserved(long webMiB, long otherMiB, bool survives)
    {
        var cluster = StartOnA(Specs.Service("web"));
        var description = Specs.Node(4, 8192).With(node => node.ReservedMemoryBytes = 512L << 20);
        cluster.Do(new Operation { PutNode = new PutNode { Id = "b", Hostname = "b", Description = description } });
        static Counters Using(long mebibytes) => new Counters { Totals = { 0, mebibytes << 20 } };
        var counters = new Dictionary<string, NodeCounters>
        {
            ["a"] = new NodeCounters { Replicas = { [cluster.Live("web")[0].Id] = Using(webMiB) } },
            ["b"] = new NodeCounters { Machine = Using(otherMiB) },
        };

        var forecast = cluster.Without("a", cluster.Facts() with { Counters = counters });

        Assert.Equal(("Moves 1/1 b", survives), (forecast.Brief("web"), forecast.Survives));
        Assert.Equal(survives ? "all services would run" : "b would lack memory", forecast.Summary);
    }

    [Theory, InlineData("a", "Waits 0/1", 1), InlineData("a b", "Moves 1/1 b", 0)]
    public void An_image_with_a_single_copy_is_lost_with_its_node(string holders, string fate, int concerns)
    {
        var web = Specs.Service("web").With(spec => spec.Container.ImageDigest = Digest);
        var cluster = StartOnA(web);
        var image = new NodeImage
        {
            Digest = Digest, IsMade = true, Blobs = { Digest }, BlobSizes = { 300 }, Platform = "linux/amd64",
        };
        var images = holders.Split(' ')
            .ToDictionary(node => node, _ => SharingNode.Empty.After(new ImageReport { Put = { image } }, 0));
        cluster.Do(MadeImages.Record(cluster.State, images, [web.Container], name => name));

        var forecast = cluster.Without("a", cluster.Facts() with { Images = images });

        Assert.Equal((fate, concerns), (forecast.Brief("web"), forecast.Concerns.Count));
        Assert.Equal(concerns == 0 ? "" : "no other node has a copy of image app", forecast.Of("web").Reason);
    }

    [Theory]
    [InlineData("a b x", "", "a", "all services would run")]
    [InlineData("a b x", "x", "a", "the servers would have no quorum, and shop/once and shop/web would stop")]
    [InlineData("a", "", "a", "the servers would have no quorum, and shop/once and shop/web would stop")]
    [InlineData("x", "", "x", "the servers would have no quorum, and shop/once would stop")]
    public void Nothing_moves_without_a_quorum(string servers, string away, string lost, string summary)
    {
        var cluster = StartOnA(Specs.Service("web"), Specs.Service("once").With(spec => spec.StableIdentity = true));
        var snapshot = cluster.State.ToSnapshot().Clone();
        snapshot.Cluster.Servers.Add(
            servers.Split(' ').Select(name => new ServerMember { Id = name, Hostname = name, RaftAddress = name }));
        var state = ClusterState.FromSnapshot(snapshot);

        var forecast = new Forecaster(state, cluster.Facts() with { UnreachableServers = [away] })
            .Lose(MachineSet.Find(state, lost));

        Assert.Equal(summary, forecast.Summary);
    }

    [Theory, InlineData("b", true), InlineData("b c", false)]
    public void A_replicated_system_lives_by_its_majority(string lost, bool survives)
    {
        var cluster = StartOnA(Specs.Service("web"));
        cluster.AddNode("c");
        cluster.Apply(Specs.Service("etcd", 3).Mount("data").With(spec => spec.StableIdentity = true));

        var forecast = cluster.Without(lost);

        Assert.Equal((Fate.Waits, survives), (forecast.Of("etcd").Fate, forecast.Survives));
        Assert.Equal(survives ? [] : ["members"], forecast.Concerns.Select(concern => concern.Subject));
    }

    [Fact]
    public void A_job_between_its_runs_needs_its_volume_again()
    {
        var cron = new JobSpec { Cron = new CronSpec { Schedule = "* * * * *" } };
        var cluster = StartOnA(
            Specs.Service("dump", image: "once").Mount("dumps").With(spec => spec.Job = cron),
            Specs.Service("mail", image: "once").With(spec => spec.Job = cron));
        cluster.Skip(60_000);
        cluster.Settle();

        var forecast = cluster.Without(cluster.State.Volumes["shop_dumps"].Copies[0].NodeId);

        Assert.Equal(("Waits 0/1", "Stays 1/1"), (forecast.Brief("dump"), forecast.Brief("mail")));
        Assert.Equal(["shop/dump"], forecast.Outages);
    }

    [Fact]
    public void A_sleeping_service_needs_its_volume_again()
    {
        var story = new SleepStory();
        story.ApplyAndSleep(SleepStory.Sleeper("web").Mount("data"));

        var fate = story.Cluster.Without(story.State.Volumes["shop_data"].Copies[0].NodeId).Of("web");

        Assert.Equal((Fate.Waits, true), (fate.Fate, fate.Idle));
    }

    [Fact]
    public void The_survey_names_the_worst_machine_first()
    {
        var cluster = StartOnA(Specs.Service("db").Mount("data"), Specs.Service("queue").Mount("jobs"));
        Survival Survey() => MachineLoss.Survey(
            MachineSet.ListSingles(cluster.State).Select(new Forecaster(cluster.State, cluster.Facts()).Lose)
                .Select(MachineLoss.Of), cluster.NowMs);

        Assert.Equal("without a, shop/db and shop/queue would stop (`orc doctor --without a`)", Survey().Summary);
        cluster.Apply(Specs.Service("web"));
        Assert.True(Survey().Survives);
    }
}
