using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class WorkloadTests
{
    [Theory]
    [InlineData("paused", true, true)]
    [InlineData("rollback_completed", true, false)]
    [InlineData("paused", false, false)]
    public void An_open_update_counts_until_the_move_has_stopped_the_tasks(string state, bool runs, bool isHalfUpdated)
    {
        var inspection = RequestJson.Of(Json.One("State", Json.One("Running", runs)));
        var task = new DockerContainer(new DockerMachine("a", RequestJson.Of(new JsonObject())), inspection);

        var workload = new Workload("api", [task], RequestJson.Of(Json.One("UpdateStatus", Json.One("State", state))));

        Assert.Equal(isHalfUpdated, workload.IsHalfUpdated);
    }
}
