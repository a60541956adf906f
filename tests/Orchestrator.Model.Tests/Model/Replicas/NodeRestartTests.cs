using Orchestrator.Model;
using Orchestrator.Model.Replicas;
using Xunit;

namespace Orchestrator.Tests.Model.Replicas;

public sealed class NodeRestartTests
{
    [Theory]
    [InlineData(RestartCondition.Any, ReplicaState.Complete, 0, 0L)]
    [InlineData(RestartCondition.Any, ReplicaState.Failed, 2, 400L)]
    [InlineData(RestartCondition.OnFailure, ReplicaState.Failed, 0, 0L)]
    [InlineData(RestartCondition.OnFailure, ReplicaState.Failed, 3, null)]
    [InlineData(RestartCondition.OnFailure, ReplicaState.Complete, 0, null)]
    [InlineData(RestartCondition.None, ReplicaState.Failed, 0, null)]
    public void The_node_follows_the_restart_policy(
        RestartCondition condition, ReplicaState end, int failures, long? delayMs)
    {
        var spec = new ServiceSpec { Restart = new RestartPolicy { Condition = condition, MaxAttempts = 3 } };

        var restart = NodeRestart.After(new Assignment { Spec = spec }, new Observed { State = end }, failures);

        Assert.Equal(delayMs, restart?.DelayMs);
    }

    [Theory, InlineData("shop/migrate", true), InlineData("shop/web@r1", false)]
    public void No_job_and_no_run_starts_again(string serviceId, bool isJob)
    {
        var job = new Assignment { ServiceId = serviceId, Spec = new ServiceSpec { Job = isJob ? new() : null } };

        Assert.Null(NodeRestart.After(job, new Observed { State = ReplicaState.Failed }, 0));
    }
}
