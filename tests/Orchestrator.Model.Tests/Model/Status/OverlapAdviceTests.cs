using Orchestrator.Model;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Status;

/// <summary>The program of these tests takes a lock, so it ends if another replica runs.</summary>
public sealed class OverlapAdviceTests
{
    private const string Advice = "write `order: stop-first` in deploy.update_config";

    private UpdateStory _story = null!;

    private string Images => string.Join(' ', _story.Cluster.Live("web").Select(each => each.Spec.Container.Image));

    [Fact]
    public void The_rollback_names_the_key_wherever_it_is_shown()
    {
        _story = new UpdateStory(Web("one"));

        var verdict = Apply(Web("two"));

        Assert.Equal((VerdictState.Failed, "one"), (verdict.State, _story.Web.Spec.Container.Image));
        Assert.Equal(2, Assert.Single(verdict.ToMessage().Services).Split(Advice).Length);
        Assert.EndsWith(Advice, _story.Web.History[^1].Message, StringComparison.Ordinal);
        Assert.Contains(_story.Findings, finding => finding.Problem.EndsWith(Advice, StringComparison.Ordinal));
    }

    [Fact]
    public void The_advised_key_lets_the_failed_release_succeed()
    {
        _story = new UpdateStory(Web("one"));
        Apply(Web("two"));

        var verdict = Apply(Web("two", "order"));

        Assert.Equal((VerdictState.Up, "two"), (verdict.State, Images));
    }

    [Fact]
    public void A_paused_update_also_names_the_rollback_that_must_come_first()
    {
        _story = new UpdateStory(Web("one", "failure_action"));
        var failed = Assert.Single(Apply(Web("two", "failure_action")).Causes);

        Assert.Null(_story.Undo());
        var verdict = Apply(Web("two", "failure_action", "order"));

        Assert.EndsWith(
            $"{Advice}, and apply that after `orc rollback shop/web`", failed.Detail, StringComparison.Ordinal);
        Assert.Equal((VerdictState.Up, "two"), (verdict.State, Images));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void The_way_back_to_a_version_without_the_key_stops_first(bool takesStack)
    {
        _story = new UpdateStory(Web("one"));
        Apply(Web("two", "order"));
        var mostAtOnce = 0;
        _story.Cluster.Applied += _ => mostAtOnce = Math.Max(mostAtOnce, Running().Count);

        if (takesStack)
            _story.Revert(1);
        else
            Assert.Null(_story.Undo());
        _story.Cluster.Settle(2000);

        Assert.Equal((1, "one"), (mostAtOnce, Images));
    }

    [Fact]
    public void A_written_order_gets_no_advice()
    {
        var eager = Specs.Service("web", image: "two").Route("shop.test")
            .With(spec => spec.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst });
        _story = new UpdateStory(Web("one"));

        var verdict = Apply(Resolve(eager));

        Assert.DoesNotContain(Advice, Assert.Single(verdict.Causes).Detail, StringComparison.Ordinal);
    }

    private Verdict Apply(ServiceSpec web)
    {
        _story.Cluster.Do(_story.Put(Specs.Stack("shop", web)));
        return _story.Cluster.AwaitVerdict(() => Running().Skip(1).ToList().ForEach(r => _story.Cluster.End(r, 1)));
    }

    private List<Replica> Running() =>
    [
        .. _story.Cluster.State.ReplicasOf("shop/web").All.Where(each => each.State() == ReplicaState.Running)
            .OrderBy(each => each.RunningMs),
    ];

    /// <param name="written">The keys of update_config that the file has with stop-first or pause.</param>
    private static ServiceSpec Web(string image, params string[] written) => Resolve(
        Specs.Service("web", image: image).Route("shop.test")
            .With(spec => spec.Update = written.Length > 0 ? new RolloutPolicy() : null),
        written);

    private static ServiceSpec Resolve(ServiceSpec web, params string[] written)
    {
        var keys = new WrittenKeys { Keys = { written.Select(key => $"web update_config.{key}") } };
        RecommendedDefaults.Fill(Specs.Stack("shop", web), keys);
        return web;
    }
}
