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
}
