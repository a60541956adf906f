using System.Text.Json;
using CsCheck;
using Orchestrator.Compose.Loading;
using Orchestrator.Model.Specs;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class TraefikLabelTests
{
    private const string Service = "services:\n  web:\n    image: a\n    expose: [80]\n";
    private const string Allow = "middlewares.m.ipallowlist.sourcerange=10.0.0.0/8", Uses = "routers.r.middlewares=m";

    [Theory]
    [InlineData("ClientIP", "routers.r.rule=Host(`a`) && ClientIP(`10.0.0.0/8`)")]
    [InlineData("\"!\"", "routers.r.rule=Host(`a`) && !PathPrefix(`/admin`)")]
    [InlineData("HostRegexp", "routers.r.rule=HostRegexp(`^a.+`)")]
    [InlineData("incomplete", "routers.r.rule=(Host(`a`)")]
    [InlineData("\"vpn\"", "routers.r.entrypoints=web,vpn")]
    [InlineData("tls.options", "routers.r.tls.options=clients@file")]
    [InlineData("api@internal", "routers.r.service=api@internal")]
    [InlineData("r.middleware ", "routers.r.middleware=m", Allow)]
    [InlineData("m@file", "routers.r.middlewares=m@file", Allow)]
    [InlineData("m.digestauth", Uses, "middlewares.m.digestauth.users=a:b:c")]
    [InlineData("m.plugin", Uses, "middlewares.m.plugin.bouncer.enabled=true")]
    [InlineData("ipstrategy.depth", Uses, Allow, "middlewares.m.ipallowlist.ipstrategy.depth=2")]
    [InlineData("no sourceRange", Uses, "middlewares.m.ipallowlist.sourcerange=")]
    [InlineData("\"office\"", Uses, "middlewares.m.ipallowlist.sourcerange=office")]
    [InlineData("a chain of more", Uses, "middlewares.m.chain.middlewares=m")]
    [InlineData("after another", "routers.r.middlewares=m,m", Allow)]
    [InlineData(
        "after stripprefix", "routers.r.middlewares=s,m", "middlewares.s.stripprefix.prefixes=/a",
        "middlewares.m.forwardauth.address=http://auth")]
    [InlineData("priority", Uses, Allow, "routers.r.priority=99", "routers.open.rule=Host(`a`) && Path(`/x`)")]
    [InlineData("entrypoints=web", Uses, Allow, "routers.open.rule=Host(`a`)", "routers.open.entrypoints=websecure")]
    public void A_router_without_an_equal_route_is_refused_by_name(string named, params string[] labels)
    {
        var (refused, warned) = (Load("routes", labels), Load("", labels));

        Assert.Contains(named, Assert.Single(refused.Errors).Message, StringComparison.Ordinal);
        Assert.Contains("\"r\"", refused.Errors[0].Message, StringComparison.Ordinal);
        Assert.Equal(5, refused.Errors[0].Line);
        Assert.Contains(named, Assert.Single(warned.Warnings).Message, StringComparison.Ordinal);
        Assert.Empty(warned.Spec!.Services[0].Http);
    }

    [Fact]
    public void The_printed_advice_gives_the_same_routes_as_the_labels()
    {
        var cases = File.ReadAllText(
            Path.Combine(SourceTree.Root, "tests/Orchestrator.Http.Tests/Http/traefik-cases.txt")).Split("\n\n");
        foreach (var text in cases.Where(text => !text.Contains("basicauth")))
        {
            var labels = text.Trim().Split('\n').Skip(1).Where(line => line[0] != '>')
                .Concat(text.Contains("\nmiddlewares.") ? [Uses] : []).ToArray();
            var advice = Load("", labels).Warnings.Single().Message.Split('\n', 2)[1];
            var pasted = ComposeFiles.Of(("compose.yaml", Service + advice)).Load();
            Assert.Equal(Load("routes", labels).Spec!.Services[0].Http, pasted.Spec?.Services[0].Http);
        }
    }

    [Theory]
    [InlineData("command: [--entrypoints.websecure.http.tls]", "", true)]
    [InlineData("command: [--entryPoints.main.http.tls.certResolver=le]", "", true)]
    [InlineData("environment: [TRAEFIK_ENTRYPOINTS_WEB_HTTP_TLS=true]", "web", true)]
    [InlineData("command: [--entrypoints.websecure.http.tls]", "web", false)]
    [InlineData("command: [--entrypoints.websecure.http.tls=false]", "", false)]
    public void TLS_of_an_entry_point_holds_for_its_routers(string setting, string entry, bool isTls)
    {
        string[] labels = entry.Length > 0 ? [$"routers.r.entrypoints={entry}"] : [];

        var result = Load("routes", labels, $"  proxy: {{image: traefik, {setting}}}");

        var plain = Load("routes", isTls ? ["routers.r.tls=true"] : []).Spec!.Services[0].Http;
        Assert.Equal(plain, result.Spec!.Services.Single(service => service.Name == "web").Http);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData(", traefik.http.services.s.loadbalancer.server.port=443", false)]
    public void A_port_that_the_image_might_undercut_gets_a_warning(string label, bool warns)
    {
        var text = "x-orc-traefik: routes\nservices:\n  web:\n    image: a\n    ports: ['8443:443']\n"
            + $"    labels: ['traefik.http.routers.r.rule=Host(`a`)'{label}]";

        var result = ComposeFiles.Of(("compose.yaml", text)).Load();

        Assert.Single(result.Spec!.Services[0].Http);
        Assert.Equal(warns, result.Warnings.Any(w => w.Message.Contains("EXPOSE", StringComparison.Ordinal)));
    }

    [Fact]
    public void The_stack_has_precedence_over_the_cluster()
    {
        var result = Load("routes", [], "x-orc-traefik: ignore");

        Assert.Empty(result.Warnings);
        Assert.Empty(result.Spec!.Services[0].Http);
    }

    [Fact]
    public void Any_rule_is_refused_or_keeps_its_protection()
    {
        var words = "Host(`a`) Host(`b`,`c`) Path(`/x/`) PathPrefix(`/`) && || ( ) ` \" ! Host Host(``)".Split(' ');
        Gen.Int[0, words.Length - 1].Select(i => words[i]).Array[1, 5].Seeded().Sample(
            rule => Load("routes", [$"routers.r.rule={string.Concat(rule)}", Uses, Allow]).Spec is not { } spec
                || (spec.Services[0].Http.Count > 0 && spec.Services[0].Http.All(route => route.IsProtected())),
            iter: 2000);
    }

    [Fact]
    public void A_router_for_development_beside_those_for_Swarm_is_refused()
    {
        var result = Load("routes", [], "    deploy: {labels: ['traefik.http.routers.live.rule=Host(`b`)']}");

        Assert.Contains("either labels or deploy.labels", Assert.Single(result.Errors).Message);
    }

    [Theory]
    [InlineData("routes", "labels: [traefik.enable=true]"), InlineData("", "init: true")]
    [InlineData("routes", "command: [--providers.docker.exposedByDefault=false]")]
    [InlineData("routes", "environment: {TRAEFIK_PROVIDERS_SWARM_EXPOSEDBYDEFAULT: 'false'}")]
    public void A_service_that_Traefik_may_have_left_out_is_refused(string ownMode, string other)
    {
        var text = $"x-orc-traefik: {ownMode}\n{Service}    labels: ['traefik.http.routers.r.rule=Host(`a`)']\n"
            + $"  other: {{image: a, {other}}}";

        var result = ComposeFiles.Of(("compose.yaml", text))
            .Load(request => request with { TraefikLabels = () => "routes" });

        Assert.Contains("traefik.enable=false if it must stay private", Assert.Single(result.Errors).Message);
    }

    [Fact]
    public void A_guard_for_all_hosts_gets_a_warning()
    {
        var result = Load("routes", ["routers.r.rule=PathPrefix(`/internal`)", Uses, Allow]);

        Assert.Contains("does not protect the hosts of other stacks", Assert.Single(result.Warnings).Message);
    }

    private static ComposeResult Load(string mode, string[] labels, string more = "")
    {
        var all = labels.Append("routers.r.rule=Host(`a`)").DistinctBy(label => label.Split('=')[0])
            .Select(label => "traefik.http." + label.Replace("$", "$$")).Append("traefik.enable=true");
        return ComposeFiles.Of(("compose.yaml", $"{Service}    labels: {JsonSerializer.Serialize(all)}\n{more}"))
            .Load(request => request with { TraefikLabels = () => mode });
    }
}
