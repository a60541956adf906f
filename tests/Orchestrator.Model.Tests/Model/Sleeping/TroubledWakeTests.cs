using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class TroubledWakeTests
{
    [Fact]
    public void A_service_waits_for_room_beside_its_volume_without_a_name()
    {
        var story = new SleepStory();
        var rooms = SleepStory.Sleeper("rooms").Reserve(3, 64).With(spec => spec.Container.UnnamedVolumes.Add("/data"));
        story.ApplyAndSleep(rooms);
        var home = story.State.Volumes.Values.Single().Copies.Single().NodeId;
        story.Apply(rooms, Specs.Service("busy").Reserve(3, 64).With(s => s.Constraints.Add($"node.hostname=={home}")));
        story.Pass(2000);

        story.Request("rooms");
        story.Pass(120_000);
        story.Apply(rooms);
        story.Request("rooms");
        story.Until(() => story.Cluster.Live("rooms").Exists(replica => replica.IsServing()));

        Assert.Equal(home, story.Cluster.Live("rooms").Single().NodeId);
    }

    [Theory, InlineData("first"), InlineData("second")]
    public void The_earlier_version_wakes_after_a_failed_migration(string image)
    {
        var story = new SleepStory();
        Migrate(story, "first", exitCode: 0);
        story.Until(() => story.Rests("web"));
        Migrate(story, image, exitCode: 1);

        story.Request("web");
        story.Until(() => story.Cluster.Live("web").Exists(replica => replica.IsServing()));

        Assert.Equal("first", story.Cluster.Live("web").Single().Spec.Container.Image);
    }

    [Fact]
    public void A_wake_goes_on_elsewhere_when_its_node_falls_silent()
    {
        var story = new SleepStory(hasShippedTimes: true);
        story.AddNode("c");
        story.ApplyAndSleep(SleepStory.Sleeper("web"));
        story.Request("web");
        story.Decide();
        story.Cluster.Reconcile();

        story.Cluster.Cut(story.Cluster.Live("web").Single().NodeId);
        story.Pass(2000);

        Assert.Contains(story.Cluster.Live("web"), replica => replica.IsServing());
    }

    private static void Migrate(SleepStory story, string image, int exitCode)
    {
        var job = Specs.Service("migrate", image: $"step:{exitCode}");
        job.Restart = new RestartPolicy { Condition = RestartCondition.None };
        story.Apply(job, SleepStory.Sleeper("web", image: image).With(spec => spec.DependsOn.Add(
            new Dependency { Service = "migrate", Condition = DependencyCondition.ServiceCompletedSuccessfully })));
        story.Pass(2000);
        story.Cluster.End(story.Cluster.Live("migrate").Single(), exitCode);
    }
}
