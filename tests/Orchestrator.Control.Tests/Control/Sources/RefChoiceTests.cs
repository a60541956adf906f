using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

public sealed class RefChoiceTests
{
    [Theory]
    [InlineData("1.x", "v1.9.0 v1.10.0 v2.0.0 v1.11.0-rc.1 nightly", "v1.10.0")]
    [InlineData(">=1.2 <3", "1.1.0 2.5 3.0.0", "2.5")]
    [InlineData("1.x", "v1.6.0+9 v1.6.0+10", "v1.6.0+10")]
    [InlineData("~1.2", "v1.2.3 v1.3.0", "v1.2.3")]
    [InlineData(">=2.0.0-0", "v2.0.0-rc.2 v2.0.0-rc.10", "v2.0.0-rc.10")]
    [InlineData(">=2024", "v2024.12.1 v2025.01.1", "v2025.01.1")]
    [InlineData("*", "20261230 latest", "")]
    public void The_highest_tag_in_the_range_is_followed(string range, string tags, string chosen)
    {
        var source = new GitSource { Settings = new GitSettings { Tags = range } };

        var choice = RefChoice.Of(source, tags.Split(' ').ToDictionary(tag => $"refs/tags/{tag}", _ => Id('a')));

        Assert.Equal((chosen, chosen == ""), (choice.Commit.Tag, choice.Problem?.Kind == GitProblemKind.NoRef));
    }

    [Theory]
    [InlineData("v1.2.0", "", "was moved")]
    [InlineData("v1.1.0", "", "was deleted")]
    [InlineData("v1.1.0", "ccccccc", "was deleted")]
    [InlineData("v1.1.0", "bbbbbbb", null)]
    [InlineData("v1.3.0", "", null)]
    public void A_released_tag_neither_moves_nor_vanishes(string tag, string accepted, string? problem)
    {
        var source = new GitSource
        {
            Settings = new GitSettings { Tags = "1.x" }, Head = new GitCommit { Id = Id('a'), Tag = "v1.2.0" },
            Accepted = accepted,
        };

        var choice = RefChoice.Of(source, new Dictionary<string, string> { [$"refs/tags/{tag}"] = Id('b') });

        Assert.Equal(problem is null, choice.Problem is null);
        Assert.Contains(problem ?? "", choice.Problem?.Message ?? "");
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("ccccccc", true)]
    [InlineData("bbbbbbb", false)]
    public void A_commit_must_build_on_the_head_unless_it_is_accepted(string accepted, bool must)
    {
        var source = new GitSource
        {
            Settings = new GitSettings { Branch = "main" }, Head = new GitCommit { Id = Id('a') }, Accepted = accepted,
        };

        var choice = RefChoice.Of(source, new Dictionary<string, string> { ["refs/heads/main"] = Id('b') });

        Assert.Equal(must ? Id('a') : "", choice.Ancestor);
    }

    [Fact]
    public void A_wrong_range_is_named() => Assert.Contains("tags is 'release-*'", RefChoice.FindError("release-*"));

    private static string Id(char digit) => new string(digit, 40);
}
