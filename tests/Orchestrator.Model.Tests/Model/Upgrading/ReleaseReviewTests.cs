using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class ReleaseReviewTests
{
    [Fact]
    public void Stacks_that_the_release_accepts_need_no_note() => Assert.Empty(ReleaseReview.Of(new()
    {
        FormatLevel = FormatLevel.Newest, Stacks = { Specs.Stack("shop", Specs.Service("web")) },
    }));

    [Fact]
    public void Refused_stacks_and_a_higher_level_are_named()
    {
        var service = Specs.Service("web");
        service.Container.Image = "";
        var notes = ReleaseReview.Of(new() { FormatLevel = 1, Stacks = { Specs.Stack("shop", service) } }).ToList();
        Assert.Contains("cannot return", notes[0], StringComparison.Ordinal);
        Assert.StartsWith("stack shop", notes[1], StringComparison.Ordinal);
    }
}
