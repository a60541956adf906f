using Orchestrator.Model;
using Orchestrator.Model.Templating;
using Xunit;

namespace Orchestrator.Tests.Model.Templating;

public sealed class SpecTemplatesTests
{
    private static readonly Node s_node = new()
    {
        Id = "n1", Hostname = "worker-1", Description = new() { Os = "linux", Architecture = "amd64" },
    };

    [Theory]
    [InlineData("{{.Service.ID}} {{.Service.Name}}", "shop/web shop_web")]
    [InlineData("{{.Node.ID}} {{.Node.Hostname}}", "n1 worker-1")]
    [InlineData("{{.Node.Platform.OS}} {{.Node.Platform.Architecture}}", "linux x86_64")]
    [InlineData("{{.Task.ID}} {{.Task.Name}} {{.Task.Slot}}", "r1 shop_web.2.r1 2")]
    [InlineData("{{index .Service.Labels \"com.example.tier\"}}, {{index .Service.Labels `none`}}.", "front, .")]
    [InlineData("{{`{{.Status}}`}} {{\"{{\"}} {{ \"}}\" }}", "{{.Status}} {{ }}")]
    [InlineData("{{.Status}} {{.Task.Slot}}", "{{.Status}} {{.Task.Slot}}")]
    public void Environment_mounts_and_host_name_get_the_values_of_the_replica(string text, string expected)
    {
        var spec = Spec(text);
        var own = SpecTemplates.Fill(spec, Values(spec, s_node)).Container;
        Assert.Equal(expected, own.Hostname);
        Assert.Equal(expected, own.Environment["A"]);
        var mount = own.Mounts[0];
        Assert.Equal((expected, expected, expected), (mount.Source, mount.Target, mount.DriverOptions["device"]));
        Assert.Equal(text, own.Labels["a"]);
        Assert.Equal(text, spec.Container.Hostname);
    }

    [Fact]
    public void A_spec_without_templates_is_shared()
    {
        var spec = Spec("{ a }");
        Assert.Same(spec, SpecTemplates.Fill(spec, Values(spec, s_node)));
    }

    [Fact]
    public void Of_a_global_service_the_slot_is_the_node_as_in_Swarm()
    {
        var spec = Spec("{{.Task.Slot}} {{.Task.Name}}");
        spec.Mode = ServiceMode.Global;
        Assert.Equal("n1 shop_web.n1.r1", SpecTemplates.Fill(spec, Values(spec, s_node)).Container.Hostname);
    }

    [Fact]
    public void A_slot_has_its_own_volume_and_a_node_is_not_chosen_for_one_that_is_called_after_it()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("db", 2).With(s => s.Container.Mounts.AddRange(
        [
            new MountSpec { Source = "data-{{.Task.Slot}}", Target = "/data", External = true },
            new MountSpec { Source = "cache-{{.Node.Hostname}}", Target = "/cache", External = true },
        ])))));
        cluster.Settle();
        Assert.Equal(["data-1", "data-2"], cluster.State.Volumes.Keys.Order());
    }

    private static TemplateValues Values(ServiceSpec spec, Node node) => new("shop", "web", spec, 2, "r1", node);

    private static ServiceSpec Spec(string text) => new()
    {
        Name = "web",
        Labels = { ["com.example.tier"] = "front" },
        Container = new()
        {
            Hostname = text,
            Environment = { ["A"] = text, ["B"] = "b" },
            Labels = { ["a"] = text },
            Mounts = { new MountSpec { Source = text, Target = text, DriverOptions = { ["device"] = text } } },
        },
    };
}
