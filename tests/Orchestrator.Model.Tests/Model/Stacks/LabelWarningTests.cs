using Orchestrator.Model.Checks;
using Xunit;

namespace Orchestrator.Tests.Model.Stacks;

public sealed class LabelWarningTests
{
    [Fact]
    public void A_service_that_keeps_its_labels_does_not_lose_its_routes_silently()
    {
        var cluster = new FakeCluster();
        var web = Specs.Service("web").With(spec => spec.Labels["traefik.http.routers.r.rule"] = "Host(`a.test`)");
        cluster.Apply(web.Clone().Route("a.test"));

        var note = Assert.Single(LabelChecks.Of(cluster.State, Specs.Stack("shop", web)));
        Assert.Contains("loses its routes", note.Problem);
    }
}
