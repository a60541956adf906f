using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Validation;
using Xunit;

namespace Orchestrator.Tests.Model.Routes;

public sealed class RouteOptionTests
{
    [Fact]
    public void An_undo_brings_no_removed_user_back() =>
        Assert.Equal(Protected("new"), HttpRoutes.KeepCertificates(Protected("new"), Protected("old")));

    [Fact]
    public void A_plan_names_changed_options_without_their_values() => Assert.Equal(
        ["x-orc-http a.test/ basic_auth: changed", "x-orc-http a.test/ request_headers: added"],
        ServiceFields.Differences(
            Protected("old"), Protected("new").With(s => s.Http[0].Options.RequestHeaders["Key"] = "hidden")));

    [Fact]
    public void Another_stack_checks_logins_only_on_a_common_network_and_without_an_own_service()
    {
        static ServiceEndpoint Of(string stack, string name, string network) =>
            new() { Stack = stack, Name = name, Networks = { new EndpointNetwork { NetworkId = network } } };
        var route = new HttpRoute { Options = new() { ForwardAuth = new() { Url = "http://auth:9091/" } } };
        ServiceEndpoint[] all = [Of("shop", "auth", "inner"), Of("sso", "auth", "front"), Of("far", "auth", "own")];

        Assert.Equal([all[0]], AuthServices.Named(all, Of("shop", "web", "front"), route));
        Assert.Equal([all[1]], AuthServices.Named(all, Of("wiki", "web", "front"), route));
        all[1].Networks[0].Aliases.Add("sso.example.com");
        route.Options.ForwardAuth.Url = "http://sso.example.com/";
        Assert.Empty(AuthServices.Named(all, Of("wiki", "web", "front"), route));
    }

    // A backtracking engine would never end.
    [Fact]
    public void A_pattern_with_nested_loops_ends() =>
        Assert.Null(RoutePattern.Create(new() { Pattern = "^(a|aa+)+$" })!.Replace(new string('a', 16_000) + "!"));

    [Theory]
    [InlineData("own", 365, 20, 0)]
    [InlineData("own", 365, 13, 1)]
    [InlineData("", 90, 13, 1)]
    [InlineData("", 6, 3, 0)]
    [InlineData("", 6, 1, 1)]
    public void A_certificate_is_reported_when_its_renewal_is_overdue(string secret, int life, int left, int findings)
    {
        var now = DateTimeOffset.UnixEpoch;
        var known = new RouteCertificate("s/web", "a", secret, (now.AddDays(left - life), now.AddDays(left)), null);

        Assert.Equal(findings, known.Findings(now).Count());
    }

    private static ServiceSpec Protected(string version) => Specs.Service("web").With(s => s.Http.Add(new HttpRoute
    {
        Host = "a.test", Path = "/", Port = 80,
        Options = new() { BasicAuth = new() { Users = new() { Name = "users", Version = version } } },
    }));
}
