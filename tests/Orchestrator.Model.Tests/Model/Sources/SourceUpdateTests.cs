using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

/// <summary>Updates of images meet the runs of a source.</summary>
public sealed class SourceUpdateTests
{
    private readonly SourceCluster _cluster = SourceCluster.Following(settings => settings.RepairsDrift = true);

    private Service Web => _cluster.State.Services["shop/web"];

    [Fact]
    public void An_update_by_hand_is_no_drift_and_outlasts_a_repair()
    {
        Deploy(policy: null);
        Assert.Null(Update(isAutomatic: false));
        _cluster.Cluster.Settle(2000);
        Assert.Empty(_cluster.Drifts);

        _cluster.Act(null, Specs.Scale("shop/web", 3));
        _cluster.Do(new ChangeSource { Queue = new GitRun { Stack = "shop", IsRepair = true } });

        Assert.Equal(("b", "a"), (_cluster.Last().Images["web app"], _cluster.Last().Images["work app"]));
    }

    [Fact]
    public void A_run_waits_for_the_verdict_of_an_update()
    {
        Deploy(new AutoUpdate());

        Assert.Null(Update(isAutomatic: true));

        Assert.Contains("shop/web", SourceSteps.FindDelay(_cluster.State, "shop"));
        _cluster.Cluster.Settle(2000);
        Assert.Null(SourceSteps.FindDelay(_cluster.State, "shop"));
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_repair_after_a_removal_keeps_the_update(bool removesStack)
    {
        Deploy(new AutoUpdate());
        Update(isAutomatic: true);
        _cluster.Cluster.Settle(2000);
        _cluster.Act(null, removesStack ? new Operation { RemoveStack = new RemoveStack { Name = "shop" } }
            : new Operation { RemoveService = new RemoveService { ServiceId = Web.Id } });
        _cluster.Cluster.Settle(2000);

        _cluster.Do(new ChangeSource { Queue = new GitRun { Stack = "shop", IsRepair = true, AskedBy = "ann" } });

        Assert.Equal("b", _cluster.Last().Images["web app"]);
    }

    [Theory, InlineData("a", false), InlineData("corrected", true)]
    public void Only_another_build_ends_a_rollback_by_hand(string digest, bool isApplied)
    {
        static StackSpec Built(string digest) => Specs.Stack("shop", Specs.Service("web").WithDigest(digest, []));
        _cluster.Push("shop=1");
        _cluster.Deploy(Built("a"));
        _cluster.Apply(null, Built("earlier"), reverts: true);
        _cluster.Push("shop=2");

        Assert.Equal(isApplied, _cluster.Apply(_cluster.Begin(), Built(digest)) is null);
    }

    [Fact]
    public void The_first_run_under_a_new_name_waits_for_the_same_reasons()
    {
        Deploy(new AutoUpdate());
        Update(isAutomatic: true);

        _cluster.Cluster.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });

        Assert.Contains("shop/web", SourceSteps.FindDelay(_cluster.State, "store"));
    }

    [Fact]
    public void No_update_begins_while_a_commit_is_built()
    {
        Deploy(new AutoUpdate());
        _cluster.Push("shop=2");

        _cluster.Begin();

        Assert.NotNull(Update(isAutomatic: true));
    }

    private void Deploy(AutoUpdate? policy)
    {
        _cluster.Push("shop=1");
        _cluster.Deploy(Specs.Stack(
            "shop", Specs.Service("web").WithDigest("a", []).With(spec => spec.AutoUpdate = policy),
            Specs.Service("work").WithDigest("a", [])));
        _cluster.Cluster.Settle(2000);
    }

    private Refusal? Update(bool isAutomatic) => _cluster.Cluster.Propose(new NewImage("b", [], [], IsSame: false)
        .Update(_cluster.State, Web, new UpdateImage { IsAutomatic = isAutomatic, AppliedBy = "ann" })).Refusal;
}
