using Orchestrator.Model;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Routes;

/// <summary>In the whole cluster, only one service can have a route for a host and path. While routes use port 80 or
/// 443, no service can publish it.</summary>
public sealed class HttpRouteTests
{
    private readonly FakeCluster _cluster = new();

    public HttpRouteTests()
    {
        _cluster.AddNode("a");
        _cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web").Route("shop.example.com"))));
        _cluster.Settle();
    }

    [Fact]
    public void Another_stack_gets_no_host_and_path_that_is_taken()
    {
        Refused("service b of stack other: x-orc-http: requests for shop.example.com/ go to service web of stack shop already", Specs.Service("b").Route("shop.example.com"));
        _cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("b").Route("shop.example.com", "/b"))));
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("b").Route("shop.example.com"))));
    }

    [Fact]
    public void Ports_80_and_443_are_published_or_have_routes()
    {
        Refused("service b of stack other: port 80 cannot be published: it is where HTTP routes are answered, such as that of service web of stack shop for shop.example.com/", Publishing(80));
        _cluster.Do(Specs.Put(Specs.Stack("third", Publishing(443))));
        Refused("needs port 443 of every node, which service b of stack third publishes", Specs.Service("b").Route("b.example.com", certificate: "v1"));
        _cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("b").Route("b.example.com"))));
    }

    [Fact]
    public void Within_a_stack_the_same_is_said_before_anything_is_proposed()
    {
        var stack = Specs.Stack("other", Specs.Service("a").Route("x.example.com").Route("x.example.com"), Specs.Service("b").Route("x.example.com"), Publishing(80).With(s => s.Name = "c"));
        var errors = string.Join('\n', StackValidation.Validate(stack, _cluster.State));
        Assert.Contains("service a: x-orc-http has x.example.com/ 2 times", errors, StringComparison.Ordinal);
        Assert.Contains("service b: x-orc-http: requests for x.example.com/ go to service a already", errors, StringComparison.Ordinal);
        Assert.Contains("service c: port 80 cannot be published", errors, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("shop.example.com", "/", true)]
    [InlineData("*.example.com", "/a/b-c_d.html", true)]
    [InlineData("*", "/", true)]
    [InlineData("", "/", false)]
    [InlineData("a*.example.com", "/", false)]
    [InlineData("Shop.example.com", "/", false)]
    [InlineData("shop.example.com:80", "/", false)]
    [InlineData("shop", "", false)]
    [InlineData("shop", "/a/", false)]
    [InlineData("shop", "/a/../b", false)]
    [InlineData("shop", "/a?b", false)]
    public void Hosts_and_paths(string host, string path, bool isGood) => Assert.Equal(isGood, HttpRoutes.IsHost(host) && HttpRoutes.IsPath(path));

    [Fact]
    public void A_route_changes_without_another_replica_and_is_part_of_the_endpoint()
    {
        var replica = Assert.Single(_cluster.State.Replicas.Values);
        var next = Specs.Stack("shop", Specs.Service("web").Route("shop.example.com", certificate: "v1"));
        Assert.Equal(
            "Update x-orc-http: shop.example.com/ to 8080 -> shop.example.com/ to 8080 with TLS by tls@v1",
            StackPlan.Compute(_cluster.State, next.With(s => s.Secrets.Add(new SecretSpec { Name = "tls" }))).Where(a => a.Kind == "service").Select(a => $"{a.Verb} {a.Fields.Single()}").Single());
        Apply(next);
        Assert.Equal(replica.Id, Assert.Single(_cluster.State.Replicas.Values).Id);
        Assert.Equal("v1", EndpointView.Compute(_cluster.State).Single().Http.Single().CertificateVersion);
        Assert.Equal(["v1"], _cluster.State.Secrets.Keys);
    }

    [Fact]
    public void An_earlier_version_comes_back_with_the_newest_certificate()
    {
        Apply(Specs.Stack("shop", Specs.Service("web").Route("shop.example.com", certificate: "v1")));
        Apply(Specs.Stack("shop", Specs.Service("web", image: "next").Route("shop.example.com", certificate: "v2")));
        _cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo } });
        _cluster.Settle();
        var web = _cluster.State.Services["shop/web"];
        Assert.Equal(("app", "v2"), (web.Spec.Container.Image, web.Spec.Http.Single().CertificateVersion));
    }

    [Fact]
    public void A_replica_is_no_user_of_a_replaced_certificate()
    {
        foreach (var version in (string[])["v1", "v2"])
            Apply(Specs.Stack("shop", Specs.Service("web", image: "next").Route("shop.test", certificate: version)));

        Assert.Empty(SecretUsers.OfVersion(_cluster.State, new Secret { Version = "v1" }));
        Assert.Equal(["shop/web"], SecretUsers.OfVersion(_cluster.State, new Secret { Version = "v2" }));
    }

    [Fact]
    public void A_version_whose_host_has_been_taken_is_not_returned_to()
    {
        Apply(Specs.Stack("shop", Specs.Service("web", image: "next").Route("new.example.com")));
        _cluster.Do(Specs.Put(Specs.Stack("other", Specs.Service("taker").Route("shop.example.com"))));
        var refusal = _cluster.Propose(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo } }).Refusal;
        Assert.Contains("requests for shop.example.com/ go to service taker of stack other already", refusal.Message, StringComparison.Ordinal);
    }

    private static ServiceSpec Publishing(int port) => Specs.Service("b").With(s => s.Ports.Add(new PortSpec { Target = 1, Published = port }));

    private void Apply(StackSpec stack)
    {
        if (stack.Services.SelectMany(s => s.Http).Any(r => r.Certificate.Length > 0) && stack.Secrets.Count == 0)
            stack.Secrets.Add(new SecretSpec { Name = "tls" });
        _cluster.Do(Specs.Put(stack));
        _cluster.Settle();
    }

    private void Refused(string message, ServiceSpec service)
    {
        var stack = Specs.Stack("other", service).With(s => s.Secrets.Add(new SecretSpec { Name = "tls" }));
        var refusal = _cluster.Propose(Specs.Put(stack)).Refusal;
        Assert.Equal(RefusalKind.Conflict, refusal?.Kind);
        Assert.Contains(message, refusal!.Message, StringComparison.Ordinal);
    }
}
