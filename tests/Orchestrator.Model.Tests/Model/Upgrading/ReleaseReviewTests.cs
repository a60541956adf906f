using Orchestrator.Model;
using Orchestrator.Model.Stacks;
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

    [Fact]
    public void The_services_that_will_start_first_are_named_with_the_key()
    {
        var shop = Specs.Stack(
            "shop", Web("web"), Web("paced", new RolloutPolicy { DelayMs = 1000 }), Web("files").Mount("data"),
            Web("eager", new RolloutPolicy { Order = RolloutOrder.StartFirst }), Specs.Service("worker"));

        var note = Assert.Single(Review(shop.WithItsVolumes()));

        Assert.Contains(": shop/web, shop/paced; ", note, StringComparison.Ordinal);
        Assert.Contains("write `order: stop-first` in deploy.update_config", note, StringComparison.Ordinal);
    }

    [Fact]
    public void A_stack_that_has_the_defaults_needs_no_note()
    {
        var shop = Specs.Stack("shop", Web("web"), Web("sole", new RolloutPolicy()));
        RecommendedDefaults.Fill(shop, RecommendedDefaults.FindWritten(shop));

        Assert.Empty(Review(shop));
    }

    [Fact]
    public void A_stack_with_the_value_none_is_named()
    {
        var shop = new StackSpec(Specs.Stack("shop", Specs.Service("worker"))) { Defaults = "none" };

        Assert.Matches("^stack shop .* refuses .*x-orc-defaults: none .*stop-first", Assert.Single(Review(shop)));
    }

    private static ServiceSpec Web(string name, RolloutPolicy? policy = null) =>
        Specs.Service(name).Route($"{name}.test").With(spec => spec.Update = policy);

    private static IEnumerable<string> Review(StackSpec stack) =>
        ReleaseReview.Of(new ReleaseQuestion { FormatLevel = FormatLevel.Newest, Stacks = { stack } });
}
