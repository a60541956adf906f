using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>An update whose step of pre_start fails leaves the earlier version in service.</summary>
public sealed class FailingStepTests
{
    private const string Step = "web-pre-start-1";

    private readonly FakeCluster _cluster = new FakeCluster();

    public FailingStepTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        _cluster.AddNode("a");
    }

    private Service Web => _cluster.State.Services["shop/web"];

    [Fact]
    public void A_crashed_replica_returns_with_its_old_version()
    {
        Put("web", "once", steps: 50);
        Put("next", "bad", steps: 20);

        _cluster.End(_cluster.Live("web")[0], 1);
        Pass(20);

        Assert.Equal("web", Assert.Single(_cluster.Live("web"), replica => replica.IsServing()).Spec.Container.Image);
    }

    [Fact]
    public void The_deadline_rolls_the_service_back_and_ends_the_attempts_of_the_step()
    {
        Put("web", "once", steps: 50);

        Put("next", "bad", steps: 150);

        Assert.Equal(1, Web.Version);
        Assert.Contains($"because {Step}.1 failed", Web.Rollout.Message);
        Assert.Empty(_cluster.Live(Step));
        Put("next", "once", steps: 80);
        Assert.Equal("next", Assert.Single(_cluster.Live("web")).Spec.Container.Image);
    }

    [Fact]
    public void A_step_that_only_takes_long_is_not_given_up()
    {
        Put("web", "once", steps: 50);

        Put("next", "slow", steps: 150);

        Assert.Equal((2, RolloutState.RolloutRunning), (Web.Version, Web.Rollout.State));
    }

    [Fact]
    public void A_first_version_that_has_just_come_up_is_a_target_for_a_rollback()
    {
        Put("web", "once", steps: 0);
        while (!_cluster.Live("web").Any(replica => replica.IsServing()))
            _cluster.Step();

        Put("bad", "once", steps: 50);

        Assert.Equal(1, Web.Version);
    }

    private void Put(string image, string stepImage, int steps)
    {
        var (web, step) = (Specs.Service("web", image: image), Specs.Service(Step, image: stepImage));
        web.DependsOn.Add(new Dependency
        {
            Service = Step, Required = true, Condition = DependencyCondition.ServiceCompletedSuccessfully,
        });
        web.Update = new RolloutPolicy { FailureAction = FailureAction.Rollback, ProgressDeadlineMs = 10_000 };
        step.Restart = new RestartPolicy { Condition = RestartCondition.OnFailure };
        _cluster.Do(Specs.Put(Specs.Stack("shop", web, step)));
        Pass(steps);
    }

    private void Pass(int steps)
    {
        for (var step = 0; step < steps; step++)
            _cluster.Step();
    }
}
