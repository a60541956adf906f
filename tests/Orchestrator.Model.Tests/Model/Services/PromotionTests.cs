using Orchestrator.Model;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

public sealed class PromotionTests
{
    private readonly UpdateStory _story = new UpdateStory(
        new ServiceSpec(UpdateStory.Followed("web")) { Replicas = 2, Update = new RolloutPolicy { Canary = 1 } });

    [Fact]
    public void A_restart_needs_no_promotion_but_accepts_one()
    {
        Steer(RolloutVerb.RolloutRestart);

        Assert.Equal((2, false), (_story.Web.Version, _story.Web.IsUnderWay()));
        Steer(RolloutVerb.RolloutPromote);
    }

    [Fact]
    public void A_restart_does_not_promote_a_canary()
    {
        _story.Finish("b");

        Steer(RolloutVerb.RolloutRestart);

        Assert.Equal(RolloutState.RolloutCanary, _story.Web.Rollout.State);
    }

    [Fact]
    public void An_automatic_update_that_waits_for_its_promotion_is_reported()
    {
        _story.Finish("b");

        Assert.Contains("waits for its promotion", Assert.Single(_story.Findings).Problem);
    }

    private void Steer(RolloutVerb verb)
    {
        _story.Cluster.Do(new Operation { SteerRollout = new SteerRollout { ServiceId = "shop/web", Verb = verb } });
        _story.Cluster.Settle(6000);
    }
}
