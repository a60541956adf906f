using Orchestrator.Model.Findings;
using Orchestrator.Tests.Compose;
using Xunit;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>The routes follow an edit of Traefik's labels, or the apply stops.</summary>
public sealed class LabelRiskTests
{
    private const string Rule = "'traefik.http.routers.r.rule=Host(`a.test`)'";
    private const string Own = "x-orc-http: {host: a.test, port: 80},";

    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory, InlineData("traefik.enable=false"), InlineData("traefik.http.routers.r.middlewares=login")]
    public void An_edit_beside_routes_of_the_service_is_a_risk(string label)
    {
        Apply(Rule, Own);

        Assert.Equal("ignored-labels", Assert.Single(Apply($"{Rule}, {label}", Own)).Kind.Name);
    }

    [Fact]
    public void An_edit_that_gives_the_same_routes_is_none()
    {
        Apply(Rule);

        Assert.Empty(Apply($"{Rule}, traefik.docker.network=proxy"));
    }

    [Fact]
    public void A_service_that_keeps_its_labels_does_not_lose_its_routes_silently()
    {
        Apply(Rule);

        Assert.Contains("loses its routes", Assert.Single(Apply(Rule, mode: "warn")).Problem);
    }

    [Fact]
    public void A_route_that_outlasts_the_label_which_has_enabled_it_is_a_risk()
    {
        Apply($"{Rule}, traefik.enable=true");

        Assert.Equal("open-route", Assert.Single(Apply(Rule)).Kind.Name);
    }

    private List<ChangeFinding> Apply(string labels, string keys = "", string mode = "routes") =>
        _shop.Apply(ComposeFiles.Of((
            "compose.yaml",
            $"x-orc-traefik: {mode}\nservices: {{web: {{image: a, {keys} expose: [80], labels: [{labels}]}}}}")));
}
