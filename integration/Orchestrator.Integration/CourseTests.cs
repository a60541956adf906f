using Xunit;

namespace Orchestrator.Integration;

[Slow(Part.Manual)]
public sealed class CourseTests(Lab lab) : LabTest
{
    [Fact]
    public async Task The_cluster_is_enough_for_a_Docker_course()
    {
        var script = Path.Combine(SourceTree.Root, "integration/course.sh");
        var result = await TestCommands.RunAsync("timeout", ["180", script, lab.Directory]);
        Assert.Contains("agree", result.Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_cluster_builds_the_images_of_a_Docker_course()
    {
        var script = Path.Combine(SourceTree.Root, "integration/build-course.sh");
        var result = await TestCommands.RunAsync("timeout", ["240", script, lab.Directory]);
        Assert.Contains("all images were built and run", result.Succeeded(), StringComparison.Ordinal);
    }
}
