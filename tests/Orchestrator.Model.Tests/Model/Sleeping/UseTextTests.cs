using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Sleeping;

public sealed class UseTextTests
{
    [Theory]
    [InlineData(SleepUseKind.Request, "it has had a request on a within the last 5 s")]
    [InlineData(SleepUseKind.Connection, "it has had a connection from (hidden) on a")]
    [InlineData(SleepUseKind.Cpu, "it has used more than 5% of a core on a")]
    [InlineData(SleepUseKind.File, "sleep would delete (hidden); put it into a volume")]
    public void The_explanation_names_the_use_and_marks_the_words_of_containers(SleepUseKind kind, string expected)
    {
        var story = new SleepStory { Use = new SleepUse { Kind = kind, Detail = "hunter2" }, Open = { "web" } };
        story.Apply(SleepStory.Sleeper("web"));

        story.Pass(3 * SleepStory.IdleMs);

        Assert.Contains($"stays awake, because {expected}", PrivateText.Hide(story.Plan.Explain(story["web"])));
    }
}
