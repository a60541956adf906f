using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Review;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class StackComparisonTests
{
    [Theory]
    [InlineData("working_dir: /new", "WorkingDir")]
    [InlineData("extra_hosts: ['db:10.0.0.1']", "ExtraHosts")]
    [InlineData("labels: [a=b]", "the label a")]
    [InlineData("privileged: true", "Privileged")]
    [InlineData("healthcheck: {test: 'true'}", "Healthcheck.Test")]
    [InlineData("tmpfs: [/tmp]", "the mount /tmp")]
    [InlineData("restart: on-failure", "RestartPolicy")]
    [InlineData("networks: {default: {aliases: [db]}}", "the name db in the network shop_default")]
    public void An_edit_since_the_last_start_has_no_effect(string edit, string field)
    {
        var scene = new DockerScene();
        scene.AddProject($"services: {{web: {{image: app:1, {edit} }} }}");

        var review = scene.Review().Review;

        Assert.EndsWith($"another value of {field}", Assert.Single(review.Notes), StringComparison.Ordinal);
        Assert.DoesNotContain(StackReview.ChangesFile, review.Files.Keys);
    }

    [Fact]
    public void A_private_port_stays_private()
    {
        var scene = new DockerScene();
        var container = scene.AddProject("services: {web: {image: app:1, ports: ['${BIND:-0.0.0.0}:81:80']}}");
        container["HostConfig"]!["PortBindings"] =
            JsonNode.Parse("""{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"81"}]}""");

        Assert.Equal("127.0.0.1", scene.Review().Spec.Services[0].Ports.Single().HostIp);
    }

    [Theory]
    [InlineData("Config", "OfNextYear", "true", "OfNextYear")]
    [InlineData("HostConfig", "OfNextYear", """{"Key":"hunter2"}""", "OfNextYear.Key")]
    [InlineData("HostConfig", "MemorySwappiness", "0", "MemorySwappiness")]
    [InlineData("HostConfig", "MaskedPaths", "[]", "MaskedPaths")]
    public void A_field_that_no_file_can_have_is_named(string section, string name, string value, string field)
    {
        var scene = new DockerScene();
        scene.AddProject("services: {web: {image: app:1}}")[section]![name] = JsonNode.Parse(value);

        var review = scene.Review().Review;

        Assert.Equal([$"service web: {field} is not carried over"], review.Notes);
        Assert.Contains(StackReview.ChangesFile, review.Files.Keys);
    }

    [Theory]
    [InlineData("cap_add: [net_admin]", "CapAdd", """["CAP_NET_ADMIN"]""")]
    [InlineData("cpus: 0.5", "CpuQuota", "50000")]
    [InlineData("tmpfs: ['/t:size=1m,mode=0700,noexec']", "Tmpfs", """{"/t":"noexec,rw,mode=700,size=1024k"}""")]
    [InlineData("security_opt: [no-new-privileges]", "SecurityOpt", """["no-new-privileges:true"]""")]
    public void Another_spelling_is_no_difference(string key, string name, string value)
    {
        var scene = new DockerScene();
        scene.AddProject($"services: {{web: {{image: app:1, {key} }} }}")["HostConfig"]![name] = JsonNode.Parse(value);

        Assert.Empty(scene.Review().Review.Notes);
    }
}
