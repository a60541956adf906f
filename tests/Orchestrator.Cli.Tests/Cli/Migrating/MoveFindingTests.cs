using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating;
using Orchestrator.Cli.Migrating.Move;
using Orchestrator.Model.Findings;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>Runs services of Swarm through the whole review, so that the review itself tells which have data.</summary>
public sealed class MoveFindingTests
{
    private const string Label = "{{index .Service.Labels \"com.docker.stack.namespace\"}}";

    [Theory]
    [InlineData("{{.Node.Hostname}}", "shop_data", "moved-name")]
    [InlineData("{{ .Node.ID }}", "/srv/queue", "moved-name")]
    [InlineData("{{.Node.Hostname}}", "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "moved-name")]
    [InlineData(Label, "shop_data", "moved-name")]
    [InlineData(Label, null, "values")]
    [InlineData("{{.Node.Hostname}}-{{.Task.Slot}}", null, "")]
    [InlineData("{{.Task.Slot}}", "shop_data", "")]
    [InlineData("{{.Service.Name}}", "shop_data", "")]
    [InlineData("queue", "/var/run/docker.sock", "moved-socket")]
    public void A_placeholder_stops_the_move_for_each_kind_of_data(string hostname, string? source, string kinds)
    {
        var scene = new DockerScene();
        var container = scene.AddService()["Spec"]!["TaskTemplate"]!["ContainerSpec"]!;
        var mount = new JsonObject { ["Type"] = source is ['/', ..] ? "bind" : "volume", ["Target"] = "/data" };
        mount["Source"] = source?.Length == 64 ? null : source;
        (container["Hostname"], container["Mounts"]) = (hostname, source is null ? [] : new JsonArray(mount));
        var task = scene.AddContainer("one", "shop_db.1", source is null ? [] : [$"{source}:/data"]);
        task["Config"]!["Labels"]!["com.docker.swarm.service.id"] = "s1";

        Assert.Equal(kinds, FindKinds(scene));
    }

    [Theory]
    [InlineData("NODE={{.Node.Hostname}}", "Replicated", "moved-name")]
    [InlineData("NODE={{.Node.Hostname}}", "Global", "moved-name")]
    [InlineData("ID={{.Task.Slot}}", "Replicated", "moved-name")]
    public void A_variable_counts_too(string variable, string mode, string kinds)
    {
        var scene = new DockerScene();
        var spec = scene.AddService("one", "two")["Spec"]!;
        spec["TaskTemplate"]!["ContainerSpec"]!["Env"] = new JsonArray(variable);
        if (mode == "Global")
            spec["Mode"] = new JsonObject { [mode] = new JsonObject() };

        Assert.Equal(kinds, FindKinds(scene));
    }

    [Fact]
    public void A_mounted_socket_stops_a_script() => Assert.Equal(FindingWeight.Risk, FindingKind.MovedSocket.Weight);

    [Fact]
    public void A_plain_container_counts_too()
    {
        var scene = new DockerScene();
        var container = scene.AddProject("services: {web: {image: app, environment: ['A={{.Node.ID}}'], "
            + "volumes: ['data:/data']}}\nvolumes: {data: {}}", "shop_data:/data");
        container["Config"]!["Env"] = new JsonArray("A={{.Node.ID}}");

        Assert.Equal("moved-name", FindKinds(scene, isOfSwarm: false));
    }

    private static string FindKinds(DockerScene scene, bool isOfSwarm = true)
    {
        var (review, spec) = scene.Review();
        var findings = new MoveFindings(new MovingStack(review.Plan, spec, "/m"), []) { IsOfSwarm = isOfSwarm }.Find();
        return string.Join(' ', findings.Select(finding => finding.Kind.Name));
    }
}
