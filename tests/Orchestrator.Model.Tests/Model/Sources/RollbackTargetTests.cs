using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Xunit;
using static Orchestrator.Tests.Model.Sources.SourceCluster;

namespace Orchestrator.Tests.Model.Sources;

/// <summary>The release "good" runs, because a person has undone the release "buggy".</summary>
public sealed class RollbackTargetTests
{
    private readonly SourceCluster _git = Following();

    public RollbackTargetTests()
    {
        foreach (var image in new[] { "good", "buggy" })
        {
            _git.Push($"shop={image}");
            _git.Deploy(Shop(image));
            _git.Cluster.Settle(2000);
        }
        Assert.Null(Undo());
    }

    private string Image => _git.State.Services["shop/web"].Spec.Container.Image;

    [Theory, InlineData("bad"), InlineData("buggy")]
    public void A_failed_run_returns_to_what_ran_before_it(string image)
    {
        _git.Push("shop=3");
        var login = _git.Begin();
        Assert.Null(_git.Apply(login, Shop(image)));

        var target = _git.State.Histories["shop"].Applies.Single(apply => apply.Number == _git.Last().EarlierApply);
        Assert.Null(_git.Apply(login, new WayBack(_git.State, target).Plan().Spec, reverts: true));

        Assert.Equal(("good", "cluster:running"), (Image, target.User));
    }

    [Fact]
    public void A_commit_of_what_runs_has_nothing_to_return_to()
    {
        _git.Push("shop=3");
        Assert.Null(_git.Apply(_git.Begin(), Shop("good")));

        Assert.Equal((0, "infra"), (_git.Last().EarlierApply, _git.State.Histories["shop"].Applies[^1].User));
    }

    [Fact]
    public void An_undo_after_a_failed_update_does_not_choose_the_undone_version()
    {
        var failing = Shop("bad").With(stack =>
            stack.Services[0].Update = new RolloutPolicy { FailureAction = FailureAction.Rollback });
        Assert.Null(_git.Apply(null, failing));
        _git.Cluster.Settle(2000);

        Assert.Contains("were undone or have failed", Undo()?.Message);
        Assert.Equal("good", Image);
    }

    [Fact]
    public void A_person_learns_of_the_run_that_has_not_applied_yet()
    {
        Assert.Empty(GitRuns.FindComing(_git.State, "shop"));
        _git.Push("shop=3");
        _git.Begin();

        Assert.StartsWith("run 3 is about to replace", Assert.Single(GitRuns.FindComing(_git.State, "shop")));
    }

    [Theory, InlineData("bad", true), InlineData("next", false)]
    public void A_correction_replaces_a_run_at_once_if_that_has_taken_a_service_down(string image, bool replaces)
    {
        _git.Push("shop=3");
        Assert.Null(_git.Apply(_git.Begin(), Shop(image)));
        var run = _git.Last();
        _git.Push("shop=4");
        var isReplaced = false;

        for (var step = 0; step < 30; step++, _git.Cluster.Step())
            isReplaced |= SourceSteps.FindSuccessor(_git.State, _git.Source, run, _git.Cluster.NowMs) is not null;

        Assert.Equal(replaces, isReplaced);
    }

    [Fact]
    public void A_second_undo_takes_the_first_one_back()
    {
        Assert.Null(Undo());

        Assert.Equal("buggy", Image);
    }

    private Refusal? Undo()
    {
        var undo = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo };
        var refusal = _git.Act(null, new Operation { SteerRollout = undo });
        _git.Cluster.Settle(2000);
        return refusal;
    }
}
