using Orchestrator.Model;
using Orchestrator.Model.Services;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

public sealed class ScaleObstacleTests
{
    [Theory]
    [InlineData("two", 1, 1, true)]
    [InlineData("two", 1, 2, false)]
    [InlineData("bad", 0, 1, true)]
    [InlineData("bad", 0, 2, false)]
    [InlineData("bad", 0, 0, false)]
    [InlineData("two", 0, 1, false)]
    public void An_apply_leaves_a_replica_of_a_proven_version(string image, int canaries, int replicas, bool isRefused)
    {
        var story = new UpdateStory(Specs.Service("web", 3, "one"));
        var next = Specs.Service("web", 3, image).With(spec => spec.Update = new RolloutPolicy { Canary = canaries });
        story.Apply(next);

        var smaller = Specs.Stack("shop", new ServiceSpec(next) { Replicas = replicas });

        Assert.Equal(isRefused, ScaleObstacles.Of(story.Cluster.State, smaller).Any());
    }
}
