using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Xunit;

namespace Orchestrator.Tests.Model.Sources;

public sealed class RunRepeatTests
{
    private const long DayMs = 86_400_000;

    private readonly SourceCluster _cluster = SourceCluster.Following();

    public RunRepeatTests() => _cluster.Push("shop=1", "proxy=1");

    [Fact]
    public void A_run_is_repeated_once_when_its_last_need_is_met()
    {
        Fail(Need(StackNeedKind.Permit, "path:/srv/a"), Need(StackNeedKind.Network, "edge"));
        _cluster.Permit("shop", "path:/srv/*");
        Assert.Empty(Due(DayMs));
        Assert.Equal("edge", Assert.Single(RunNeeds.FindOpen(_cluster.State, _cluster.Source)).Name);

        var edge = new NetworkSpec { Name = "edge", Id = "edge" };
        _cluster.Deploy(new StackSpec(SourceCluster.Shop()) { Name = "proxy", Networks = { edge } });
        var repeat = new ChangeSource { Repeat = Assert.Single(Due(0)).Number };
        _cluster.Do(repeat);
        _cluster.Do(repeat);

        Assert.Equal((3, GitRunState.Queued), (_cluster.Last().Number, _cluster.Last().State));
    }

    [Fact]
    public void A_run_without_a_known_need_backs_off_keeps_its_alert_and_gives_up()
    {
        for (var repeats = 0; repeats < RunRepeats.MaxRepeats; repeats++)
        {
            Fail();
            Assert.Empty(Due(59_000));
            _cluster.Do(new ChangeSource { Repeat = Assert.Single(Due(DayMs)).Number });
            Assert.Contains("has failed for stack shop", Assert.Single(_cluster.Findings).Problem);
        }

        Fail();
        Assert.Empty(Due(DayMs));
    }

    [Fact]
    public void A_repeat_that_has_a_plan_ends_the_problem_of_the_failure()
    {
        _cluster.Edit(source => source.Settings.NeedsApproval = true);
        _cluster.Push("shop=2");
        Fail();
        _cluster.Do(new ChangeSource { Repeat = Assert.Single(Due(DayMs)).Number });
        _cluster.Begin();
        Assert.Single(_cluster.Findings);

        _cluster.End(GitRunState.AwaitsApproval);

        Assert.Empty(_cluster.Findings);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_repeat_does_not_undo_a_step_by_hand(bool reverts)
    {
        _cluster.Deploy(SourceCluster.Shop());
        _cluster.Push("shop=2");
        Fail();
        Assert.Single(Due(DayMs));

        Assert.Null(_cluster.Apply(null, SourceCluster.Shop("hot-fix"), reverts));

        Assert.Empty(Due(DayMs));
    }

    [Fact]
    public void A_run_that_has_applied_its_stack_is_not_repeated()
    {
        Assert.Null(_cluster.Apply(Begin(new RunFindings()), SourceCluster.Shop()));
        _cluster.End(GitRunState.Failed);

        Assert.Empty(Due(DayMs));
    }

    [Fact]
    public void A_reader_is_deployed_again_when_another_stack_writes_its_path()
    {
        const string Media = "/srv/orc-git/_infra/media";
        Succeed(new RunFindings { Unwritten = { Media } });
        Assert.Empty(Due(DayMs));

        var writer = new StackSpec(SourceCluster.Shop()) { Name = "proxy" };
        writer.Services[0].Container.Mounts.Add(new MountSpec { Type = MountType.Bind, Source = Media, Target = "/m" });
        _cluster.Deploy(writer);

        Assert.Single(Due(0));
    }

    [Fact]
    public void A_warning_is_a_problem_without_an_alert_until_the_next_run()
    {
        Succeed(new RunFindings { Warnings = { "logging has no effect" } });

        var problem = Assert.Single(SourceFindings.Of(_cluster.State, _cluster.Source, [], null)).Problem;
        Assert.Equal("stack shop runs with a warning: logging has no effect", PrivateText.Show(problem));
        Assert.DoesNotContain("logging", PrivateText.Hide(problem) + SourceAccess.Show(_cluster.Last()));
        Assert.Empty(_cluster.Findings);

        _cluster.Push("shop=2");
        Assert.Empty(SourceFindings.Of(_cluster.State, _cluster.Source, [], null));
    }

    [Fact]
    public void A_run_that_lacks_a_host_is_repeated_once_after_the_other_stacks_of_its_commit()
    {
        _cluster.Deploy(new StackSpec(SourceCluster.Shop()) { Name = "proxy" });
        _cluster.Push("shop=2", "proxy=2");
        Fail(Need(StackNeedKind.Permit, "host:docs.test"));
        Assert.Empty(Due(0));

        _cluster.Deploy(new StackSpec(SourceCluster.Shop("other")) { Name = "proxy" });
        _cluster.Do(new ChangeSource { Repeat = Assert.Single(Due(0)).Number });

        Fail(Need(StackNeedKind.Permit, "host:docs.test"));
        Assert.Empty(Due(DayMs));
    }

    [Fact]
    public void New_warnings_start_a_run_but_the_longer_digest_after_an_upgrade_does_not()
    {
        var meaning = new string('a', 32);
        _cluster.Push($"shop={meaning}");
        var first = _cluster.Last().Number;

        _cluster.Push($"shop={meaning}1");
        Assert.Equal(first, _cluster.Last().Number);
        _cluster.Push($"shop={meaning}2");
        Assert.NotEqual(first, _cluster.Last().Number);
    }

    private static StackNeed Need(StackNeedKind kind, string name) => new StackNeed { Kind = kind, Name = name };

    private List<GitRun> Due(long laterMs) =>
        [.. RunRepeats.FindDue(_cluster.State, _cluster.Source, _cluster.Cluster.NowMs + laterMs)];

    private Login Begin(RunFindings findings)
    {
        var login = _cluster.Begin();
        _cluster.Do(new ChangeSource { Note = new GitRun(_cluster.Last()) { Findings = findings } });
        return login;
    }

    private void Fail(params StackNeed[] needs)
    {
        Begin(new RunFindings { Needs = { needs } });
        _cluster.End(GitRunState.Failed);
    }

    private void Succeed(RunFindings findings)
    {
        Assert.Null(_cluster.Apply(Begin(findings), SourceCluster.Shop()));
        _cluster.Cluster.Settle();
        _cluster.End(GitRunState.Succeeded);
    }
}
