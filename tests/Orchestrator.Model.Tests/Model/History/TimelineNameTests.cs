using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Stacks;
using Orchestrator.Tests.Model.Reconciling;
using Xunit;

namespace Orchestrator.Tests.Model.History;

/// <summary>The timeline tells what was done, and by whom.</summary>
public sealed class TimelineNameTests
{
    private readonly ReleaseStory _story = new ReleaseStory(ReleaseStory.Plain("web"));
    private readonly List<string> _texts = [];

    public TimelineNameTests()
    {
        var before = _story.Cluster.State;
        _story.Cluster.Applied += after =>
        {
            _texts.AddRange(new Timeline(before, after, 0).Events.Select(each => each.Text));
            before = after;
        };
    }

    [Fact]
    public void A_failed_apply_has_its_number_and_its_user()
    {
        _story.Apply(ReleaseStory.Plain("web", "bad"), ReleaseStory.Plain("cache"));

        _story.TakeBack();

        Assert.Contains(_texts, text => text.StartsWith("apply 2 of ann has failed; ", StringComparison.Ordinal));
    }

    [Fact]
    public void A_rollback_is_not_called_an_apply()
    {
        _story.Apply(ReleaseStory.Plain("web", "two"));
        var spec = new WayBack(_story.Cluster.State, _story.Cluster.State.Histories["shop"].Applies[0]).Plan().Spec;

        DoAsBob(new Operation { PutStack = new PutStack { Spec = spec, AppliedBy = "bob", Reverts = true } });

        Assert.Equal("bob rolled back stack shop", Assert.Single(_texts, text => text.Contains("bob")));
    }

    [Fact]
    public void A_restart_has_its_user_and_leaves_the_drafts_of_others_valid()
    {
        var revision = StackEdits.RevisionOf(_story.Cluster.State, "shop");

        DoAsBob(new Operation
        {
            SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = RolloutVerb.RolloutRestart },
        });

        Assert.Contains("stack shop: context:bob restarted service web", _texts);
        Assert.Equal(revision, StackEdits.RevisionOf(_story.Cluster.State, "shop"));
    }

    private void DoAsBob(Operation operation) => Assert.Null(_story.Cluster.Propose(new Change
    {
        NowMs = _story.Cluster.NowMs, Operations = { operation },
        Actor = new Actor { Kind = ActorKind.ActorPerson, Name = "bob" },
    }).Refusal);
}
