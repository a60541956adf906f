using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Updates;
using Xunit;
using static Orchestrator.Tests.Model.Updates.UpdateStory;

namespace Orchestrator.Tests.Model.Updates;

public sealed class UpdateGroupTests
{
    private readonly UpdateStory _story = new UpdateStory(
        Followed("web"), Followed("worker"), Followed("nightly", window: "0 3 * * *"),
        Specs.Service("admin").WithDigest("a", []), Specs.Service("db", image: "db").WithDigest("a", []));

    [Theory, InlineData(true, "worker"), InlineData(false, "admin nightly worker")]
    public void Only_a_user_updates_services_that_have_not_asked_for_it(bool isAutomatic, string names)
    {
        var peers = UpdateGroups.PeersOf(_story.Cluster.State, _story.Web, isAutomatic);

        Assert.Equal(names, string.Join(' ', peers.Select(peer => peer.Name)));
    }

    [Fact]
    public void The_rollback_of_one_service_takes_along_those_that_were_updated_with_it()
    {
        _story.Finish("b", "nightly");
        _story.Cluster.Do(UpdateGroups.Join([_story.Update("b"), _story.Update("b", "worker")]));
        _story.Cluster.Settle(2000);
        Assert.Empty(UpdateGroups.FindRollbacks(_story.Cluster.State));

        var undo = new SteerRollout { ServiceId = "shop/worker", Verb = RolloutVerb.RolloutUndo };
        _story.Cluster.Do(new Operation { SteerRollout = undo });
        _story.Cluster.Do(UpdateGroups.FindRollbacks(_story.Cluster.State));

        Assert.Equal(("a", "a", "b"), (_story.DigestOf(), _story.DigestOf("worker"), _story.DigestOf("nightly")));
        Assert.Empty(UpdateGroups.FindRollbacks(_story.Cluster.State));
    }
}
