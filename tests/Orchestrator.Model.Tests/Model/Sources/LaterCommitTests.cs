using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class LaterCommitTests
{
    private readonly SourceCluster _cluster = SourceCluster.Following();

    public LaterCommitTests()
    {
        _cluster.Edit(source => source.Keys.HasToken = true);
        _cluster.Push("shop=1");
    }

    [Fact]
    public void Each_later_commit_repeats_the_red_status_once()
    {
        _cluster.End(GitRunState.Failed);
        Assert.Equal(["1 orc/shop Failed"], Tell());

        _cluster.Push("shop=1");
        Assert.Equal(["2 orc/infra Succeeded", "2 orc/shop Failed"], Tell());
        _cluster.Push("shop=1", "wiki=1");
        Assert.Equal(["3 orc/shop Failed", "3 orc/wiki Queued"], Tell());
        Assert.Empty(Tell());
    }

    [Fact]
    public void A_later_commit_is_pending_until_the_run_has_ended()
    {
        _cluster.Push("shop=1");
        Assert.Contains("2 orc/shop Queued", Tell());

        _cluster.Deploy(SourceCluster.Shop());
        Assert.Equal(["1 orc/shop Succeeded", "2 orc/shop Succeeded"], Tell());
        _cluster.Push("shop=1");
        Assert.Equal(["3 orc/infra Succeeded"], Tell());
    }

    [Fact]
    public void A_new_run_makes_the_later_commit_green()
    {
        _cluster.End(GitRunState.Failed);
        _cluster.Push("shop=1");

        _cluster.Do(new ChangeSource { Queue = new GitRun { Stack = "shop" } });
        _cluster.Deploy(SourceCluster.Shop());

        Assert.Equal(["1 orc/shop Failed", "2 orc/infra Succeeded", "2 orc/shop Succeeded"], Tell());
    }

    [Fact]
    public void A_commit_is_red_while_a_rollback_by_hand_holds()
    {
        _cluster.Deploy(SourceCluster.Shop());
        Assert.Null(_cluster.Apply(null, SourceCluster.Shop("older"), reverts: true));
        Tell();

        _cluster.Push("shop=1");

        Assert.Equal(["2 orc/infra Failed"], Tell());
    }

    private List<string> Tell()
    {
        var due = CommitStatuses.Due(_cluster.Source);
        foreach (var run in due.SelectMany(status => status.Covered))
            _cluster.Do(new ChangeSource { Tell = new GitRun(run) { Told = run.State } });
        return [.. due.Select(each => $"{each.Run.Commit.Id[7]} {each.Context} {each.Run.State}").Order()];
    }
}
