using Orchestrator.Model;
using Orchestrator.Tests.Model.Standbys;
using Xunit;
using static Orchestrator.Tests.Model.Planning.Forecasts;

namespace Orchestrator.Tests.Model.Planning;

public sealed class DrainForecastTests
{
    [Fact]
    public void A_drain_names_all_that_it_stops()
    {
        var cluster = StartOnA(
            Specs.Service("web", 3), Specs.Service("search", 2).Reserve(0, 6144), Specs.Service("db").Mount("data"));

        var forecast = cluster.AfterDrain("a", leavesVolumes: true);

        Assert.Equal("Moves 3/3 b", forecast.Brief("web"));
        Assert.Equal(
            [
                "shop/db stops, because volume shop_data stays on a; to let it run elsewhere, drain without "
                + "--leave-volumes",
                "shop/search loses 1 of its 2 replicas, because no node fits: 1 node is drained; 1 node lacks 6 GiB to "
                + "reserve; add a worker, or lower deploy.resources.reservations",
            ],
            forecast.Stops);
        cluster.Drain("a");
        cluster.Settle(60_000);
        Assert.All(forecast.Services, fate => Assert.Equal(fate.Remaining, cluster.Running(fate.Service)));
    }

    [Fact]
    public void A_drain_expects_that_a_small_replica_takes_the_room_of_a_large_one()
    {
        var cluster = StartOnA(Specs.Service("big").Reserve(0, 7168), Specs.Service("small").Reserve(0, 2048));
        cluster.AddNode("c", memoryMiB: 4096);

        var forecast = cluster.AfterDrain("a", deadlineMs: 0);

        Assert.Equal(("Waits 0/1", "Moves 1/1 b"), (forecast.Brief("big"), forecast.Brief("small")));
        Assert.EndsWith(", if smaller replicas move first", forecast.Of("big").Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Nodes_that_are_drained_together_take_nothing_from_each_other()
    {
        var cluster = StartOnA(Specs.Service("web"));
        cluster.AddNode("c", memoryMiB: 1024);

        Assert.Equal("Moves 1/1 c", cluster.AfterDrain("a b").Brief("web"));
        Assert.Equal("Waits 0/1", cluster.AfterDrain("a b c").Brief("web"));
    }

    [Theory, InlineData(null, "Waits 1/1", 0), InlineData(600_000, "Waits 0/1", 1)]
    public void A_minimum_keeps_a_replica_on_its_node_until_the_deadline(int? deadlineMs, string fate, int stops)
    {
        var cluster = StartOnA(Specs.Service("search").Reserve(0, 12_288).With(spec => spec.MinAvailable = 1));

        var forecast = cluster.AfterDrain("a", deadlineMs);

        Assert.Equal((fate, stops), (forecast.Brief("search"), forecast.Stops.Count));
        Assert.Equal(stops == 0, forecast.Of("search").Reason.Contains("min-available", StringComparison.Ordinal));
    }

    [Theory, InlineData(4096, "Moves 1/1 b", 0), InlineData(12_288, "Waits 1/1", 1)]
    public void Volumes_move_along_if_their_service_fits_elsewhere(long reservedMiB, string fate, int refusals)
    {
        var cluster = StartOnA(Specs.Service("db").Mount("data").Reserve(0, reservedMiB));

        var forecast = cluster.AfterDrain("a");

        Assert.Equal((fate, refusals), (forecast.Brief("db"), forecast.Refusals.Count));
    }

    [Theory, InlineData("", "FailsOver 1/1 b", ""), InlineData("its pool is full", "Waits 1/1", "its pool is full")]
    public void A_standby_takes_over_without_a_loss_unless_it_has_a_problem(string problem, string fate, string reason)
    {
        var story = new StandbyStory();
        story.Report("b", copy => copy.Problem = problem);

        var forecast = story.Cluster.AfterDrain("a", facts: story.Cluster.Facts(story.Facts));

        Assert.Equal((fate, reason), (forecast.Brief("db"), forecast.Of("db").Reason.Split(": ")[^1]));
        Assert.Empty(forecast.Stops);
    }

    [Fact]
    public void An_owner_that_has_lost_its_files_hands_nothing_over()
    {
        var story = new StandbyStory();
        story.Report("a", own => own.HasFiles = false);

        var forecast = story.Cluster.AfterDrain("a", facts: story.Cluster.Facts(story.Facts));

        Assert.NotEqual(Fate.FailsOver, forecast.Of("db").Fate);
    }
}
