using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Tests.Model.Updates;
using Xunit;

namespace Orchestrator.Tests.Model.Services;

public sealed class AccessEditTests
{
    [Fact]
    public void An_undo_keeps_what_a_later_edit_has_closed()
    {
        var story = new UpdateStory(Web("one", 80));
        story.Apply(Web("two", 8080));
        story.Apply(Close(Web("two", 8080)));

        story.Undo();

        Assert.Equal(Specs.Stack("shop", Close(Web("one", 80))).Services[0], story.Web.Spec);
    }

    [Fact]
    public void An_edit_reaches_the_version_with_the_traffic()
    {
        var story = new UpdateStory(Web("one", 80));
        var green = Web("two", 8080).With(spec => spec.Update = new() { BlueGreen = true, ManualPromotion = true });
        story.Apply(green);

        story.Apply(Close(green));

        var endpoint = EndpointView.Compute(story.Cluster.State, story.Web)!;
        Assert.Empty(endpoint.Ports);
        Assert.Equal((80, 1), (endpoint.Http[0].Port, endpoint.Http[0].Options?.Allow.Count));
    }

    private static ServiceSpec Web(string image, int port) => new ServiceSpec(Specs.Service("web", image: image))
    {
        Http = { new HttpRoute { Host = "shop.test", Path = "/", Port = port } },
        Ports = { new PortSpec { Published = 8002, Target = port } },
    };

    private static ServiceSpec Close(ServiceSpec open) => open.Clone().With(spec =>
    {
        spec.Ports.Clear();
        spec.Http[0].Options = new() { Allow = { "192.168.7.0/24" } };
        spec.Http.Add(new HttpRoute(spec.Http[0]) { Host = "new.test" });
        spec.Allow = new();
    });
}
