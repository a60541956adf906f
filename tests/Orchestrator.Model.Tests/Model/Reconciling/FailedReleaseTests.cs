using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Status;
using Orchestrator.Tests.Model.Status;
using Xunit;
using static Orchestrator.Tests.Model.Reconciling.ReleaseStory;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>The rest of an apply follows the rollback of its failed service.</summary>
public sealed class FailedReleaseTests
{
    private readonly ReleaseStory _story = new ReleaseStory(Plain("web"), Plain("worker"), Plain("old"), Job("1"));

    private IReadOnlyList<StackApply> Applies => _story.Cluster.State.Histories["shop"].Applies;

    [Fact]
    public void All_services_go_back_and_no_job_runs()
    {
        Fail();

        _story.TakeBack();

        Assert.Equal("job=once old=one web=one worker=one", _story.Images);
        Assert.Equal("2", _story.Cluster.State.ReplicasOf("shop/job").Slot(1).Newest!.Spec.Container.ImageDigest);
        Assert.Null(_story.Failure);
        Assert.Equal(
            [(false, false), (true, false), (false, true)],
            EarlierApplies.Describe(_story.Cluster.State, Applies).Select(apply => (apply.Failed, apply.Rollback)));
    }

    [Fact]
    public void One_alert_names_the_failed_service_until_the_next_apply()
    {
        Fail();
        _story.TakeBack();
        IEnumerable<Finding> Find() => WorkloadChecks.Of(_story.Cluster.State, _story.Cluster.NowMs);

        Assert.StartsWith(
            "version 2 of shop/web has failed and was rolled back with its whole apply", Assert.Single(Find()).Problem);
        _story.Apply(Plain("web"), Plain("worker", "three"));
        Assert.Empty(Find());
    }

    [Fact]
    public void The_verdict_awaits_the_rollback_and_blames_the_failed_service()
    {
        _story.Put(Plain("web", "bad"), Plain("worker", "two"), Plain("added"));
        var change = new AppliedChange(_story.Cluster.State.Revision, _story.Cluster.State.Stacks["shop"].Spec);
        var steps = 0;

        var verdict = _story.Cluster.AwaitVerdict(
            () =>
            {
                if (_story.Failure is not null && ++steps == 5)
                    _story.TakeBack();
            },
            change);

        Assert.Equal("service web does not start, so the whole apply was rolled back", verdict.Message);
        Assert.Equal("web", Assert.Single(verdict.Causes).Name);
    }

    [Fact]
    public void A_script_that_rolls_back_afterwards_changes_nothing()
    {
        Fail();
        _story.TakeBack();

        Assert.Same(Applies[^1], EarlierApplies.Choose(_story.Cluster.State, Applies, 0).Apply);
        Assert.NotNull(_story["worker"].FindRolledBackVersion());
    }

    [Fact]
    public void An_apply_of_one_service_needs_nothing_more()
    {
        _story.Apply(Plain("web", "bad"), Plain("worker"), Plain("old"), Job("1"));

        Assert.True(_story["web"].IsRollback());
        Assert.Null(_story.Failure);
    }

    [Fact]
    public void A_failure_undoes_no_later_rollback_of_a_person()
    {
        _story.Apply(Plain("web"), Plain("worker", "two"));
        _story.Apply(Plain("web", "bad"), Plain("worker", "two"));
        var undo = new SteerRollout { ServiceId = "shop/worker", Verb = RolloutVerb.RolloutUndo };

        _story.Cluster.Do(new Operation { SteerRollout = undo });

        Assert.Null(_story.Failure);
    }

    [Fact]
    public void Only_the_last_apply_goes_back_although_earlier_ones_had_a_broken_service()
    {
        _story.Apply(Plain("web"), Plain("reports", "bad"));
        _story.Apply(Plain("web", "two"), Plain("reports", "bad"), Plain("mailer"));
        _story.Apply(Plain("web", "bad"), Plain("reports"), Plain("mailer", "two"));

        _story.TakeBack();

        Assert.Equal("mailer=one reports=bad web=two", _story.Images);
    }

    [Fact]
    public void A_scale_that_the_apply_has_taken_over_stays()
    {
        _story.Cluster.Do(new Operation { ScaleService = new() { ServiceId = "shop/worker", Replicas = 3 } });
        _story.Apply(Plain("web", "bad"), Plain("worker", "two").With(worker => worker.Replicas = 3));

        _story.TakeBack();

        Assert.Equal(3, _story["worker"].Spec.Replicas);
    }

    [Fact]
    public void A_seed_that_comes_back_does_not_run_again()
    {
        _story.Apply(Plain("web"), Plain("seed", "once"));
        _story.Apply(Plain("web", "bad"));

        _story.TakeBack();

        Assert.Equal("seed=once web=one", _story.Images);
        Assert.Empty(_story.Cluster.State.ReplicasOf("shop/seed").All);
    }

    [Fact]
    public void A_renamed_database_gets_no_earlier_image()
    {
        _story.Apply(Plain("web"), Plain("db").Mount("rows"));

        _story.Apply(Plain("web", "bad"), Plain("mariadb", "two").Mount("rows"));

        Assert.Contains("data that mariadb may have converted", _story.Failure!.Plan.Obstacle);
    }

    [Fact]
    public void The_work_of_a_deployer_confines_the_rollback()
    {
        var spec = _story.Cluster.State.Stacks["shop"].Spec.Clone();
        spec.Services.Add(Plain("tool"));
        var put = new PutStack { Spec = spec, AppliedBy = "dev", RollbackRights = RollbackRights.Deployer };
        _story.Cluster.Do(new Operation { PutStack = put });

        Fail();

        Assert.True(_story.Failure!.IsConfined);
        Assert.True(FailedRelease.WasTakenBack(_story.Cluster.State, "shop", Applies[^1].Revision));
    }

    [Fact]
    public void A_later_apply_wins()
    {
        Fail();

        _story.Apply(Plain("web"), Plain("worker", "two"));

        Assert.Null(_story.Failure);
    }

    [Fact]
    public void A_stopped_service_stays_stopped_and_a_database_keeps_its_image()
    {
        _story.Apply(Plain("web"), Plain("worker"), Plain("db").Mount("rows"));
        _story.Apply(Plain("web", "bad"), Plain("worker", "two"), Plain("db", "two").Mount("rows"));
        var stop = new SwitchStack { Name = "shop", Stopped = true, Services = { "worker" } };
        _story.Cluster.Do(new Operation { SwitchStack = stop });

        _story.TakeBack();

        Assert.Equal(("db=two web=one worker=one", true), (_story.Images, _story["worker"].Stopped));
    }

    [Fact]
    public void A_running_job_ends_first()
    {
        _story.Apply(Plain("web", "bad"), Plain("worker", "two"), Job("2").With(job => job.Container.Image = "long"));
        Assert.True(_story.Failure!.AwaitsJob);

        _story.End("job", 1000, exitCode: 0);

        Assert.False(_story.Failure!.AwaitsJob);
    }

    private static ServiceSpec Job(string digest) => Specs.Service("job", image: "once").With(job =>
        (job.Job, job.Restart, job.Container.ImageDigest) =
            (new JobSpec(), new RestartPolicy { Condition = RestartCondition.None }, digest));

    private void Fail() => _story.Apply(Plain("web", "bad"), Plain("worker", "two"), Plain("added"), Job("2"));
}
