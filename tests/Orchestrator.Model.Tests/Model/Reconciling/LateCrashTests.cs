using Orchestrator.Model;
using Xunit;
using static Orchestrator.Tests.Model.Reconciling.ReleaseStory;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>A version that keeps crashing after its rollout goes back, unless something else explains that.</summary>
public sealed class LateCrashTests
{
    private readonly ReleaseStory _story = new ReleaseStory(Plain("web"), Plain("db").Mount("rows"));

    [Theory]
    [InlineData(0, 8000, 3, 1, "one")]
    [InlineData(0, 150_000, 3, 1, "one")]
    [InlineData(0, 8000, 2, 1, "two")]
    [InlineData(0, 100, 3, 1, "two")]
    [InlineData(0, 400_000, 3, 0, "two")]
    [InlineData(600_000, 8000, 3, 1, "two")]
    public void Three_crashes_within_ten_minutes_fail_a_version(
        long goodMs, long ranMs, int crashes, int exitCode, string image)
    {
        _story.Apply(Plain("web", "two"), Plain("db").Mount("rows"));
        _story.Cluster.Skip(goodMs);

        for (var i = 0; i < crashes; i++)
            _story.End("web", ranMs, exitCode);

        Assert.Equal($"db=one web={image}", _story.Images);
    }

    [Fact]
    public void A_restart_of_the_database_excuses_the_crashes()
    {
        _story.Apply(Plain("web", "two"), Plain("db").Mount("rows"));
        _story.End("db", 1000);

        for (var i = 0; i < 3; i++)
            _story.End("web", 8000);

        Assert.Equal("db=one web=two", _story.Images);
    }

    [Fact]
    public void An_image_that_has_served_on_its_data_stays()
    {
        _story.Apply(Plain("web"), Plain("db", "two").Mount("rows"));

        for (var i = 0; i < 3; i++)
            _story.End("db", 8000);

        Assert.Equal("db=two web=one", _story.Images);
    }

    [Fact]
    public void Another_failure_action_keeps_the_version()
    {
        _story.Put(Plain("web", "two").With(web => web.Update = new() { FailureAction = FailureAction.Continue }));
        _story.Cluster.Settle(6000);

        for (var i = 0; i < 3; i++)
            _story.End("web", 8000);

        Assert.Equal("web=two", _story.Images);
    }
}
