using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Cli.Migrating.Move;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class DockerStopTests
{
    [Theory]
    [InlineData("always", 0, "always")]
    [InlineData("unless-stopped", 0, "unless-stopped")]
    [InlineData("on-failure", 0, "on-failure")]
    [InlineData("on-failure", 3, "on-failure:3")]
    public void Each_policy_ends_before_the_stop_and_returns_on_the_way_back(string name, int attempts, string flag)
    {
        var scene = new DockerScene();
        scene.AddContainer("one", "db")["HostConfig"]!["RestartPolicy"] =
            new JsonObject { ["Name"] = name, ["MaximumRetryCount"] = attempts };

        var stops = DockerStop.Of(DockerStack.FindAll(scene.Survey())[0], "one").ToList();

        Assert.Equal("""{"RestartPolicy":{"Name":"no"}}""", stops[0].Body!.ToJsonString());
        Assert.Equal([$"update --restart {flag} db", "start db"], stops.Select(stop => string.Join(' ', stop.Undo)));
    }

    [Fact]
    public void A_client_stops_before_its_database_although_that_has_started_later()
    {
        var scene = new DockerScene();
        scene.AddContainer("one", "web")["Config"]!["Labels"]!["com.docker.compose.depends_on"] = "db:service_healthy";
        var database = scene.AddContainer("one", "db");
        database["Config"]!["Labels"]!["com.docker.compose.service"] = "db";
        database["State"]!["StartedAt"] = "2026-02-01T00:00:00Z";

        var stops = DockerStop.Of(DockerStack.FindAll(scene.Survey())[0], "one");

        Assert.Equal(["web", "db"], stops.Select(stop => stop.Undo[^1]).Distinct());
    }
}
