using Orchestrator.DockerApi.Swarm;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.DockerApi;

public sealed class TaskJsonTests
{
    [Theory]
    [InlineData(ReplicaState.Running, ReplicaReason.None, false, "running running ")]
    [InlineData(ReplicaState.Running, ReplicaReason.None, true, "complete running ")]
    [InlineData(ReplicaState.Complete, ReplicaReason.None, true, "complete complete ")]
    [InlineData(ReplicaState.Complete, ReplicaReason.None, false, "shutdown complete ")]
    [InlineData(ReplicaState.Failed, ReplicaReason.None, true, "shutdown failed task: non-zero exit (3)")]
    [InlineData(ReplicaState.Pending, ReplicaReason.BackOff, false, "ready ready ")]
    [InlineData(ReplicaState.Pending, ReplicaReason.NoNode, false, "running pending no suitable node (why)")]
    public void A_replica_has_Swarms_states_and_error(ReplicaState state, ReplicaReason reason, bool isJob, string text)
    {
        var replica = new Replica
        {
            Spec = new() { Job = isJob ? new() : null }, Reason = reason, Message = "why",
            Observed = new() { State = state, ExitCode = 3, StartedMs = 1 },
        };

        var status = TaskJson.ShowStatus(replica);

        Assert.Equal(text, $"{TaskJson.DesiredOf(replica)} {status["State"]} {status["Err"]}");
    }
}
