using Orchestrator.Model;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Services;
using Orchestrator.Tests.Model.Risks;
using Xunit;

namespace Orchestrator.Tests.Model.Routes;

public sealed class PortGuardTests
{
    private readonly RiskyCluster _risky = new RiskyCluster();

    [Theory]
    [InlineData("", "", 80, true)]
    [InlineData("0.0.0.0", "", 80, true)]
    [InlineData("", "0.0.0.0/0", 80, true)]
    [InlineData("", "10.0.0.0/8", 80, false)]
    [InlineData("127.0.0.1", "", 80, false)]
    [InlineData("", "", 22, false)]
    public void An_open_port_beside_a_guarded_route_is_a_risk_once(string address, string list, int target, bool isRisk)
    {
        var route = new HttpRoute { Host = "shop.test", Path = "/", Port = target };
        route.Options = new RouteOptions { Allow = { "10.0.0.1" } };
        var guarded = Web(address, list).With(spec => spec.Http.Add(route));
        Assert.Empty(_risky.Apply(Web(address, list)));

        Assert.Equal(isRisk ? [RiskKind.OpenPort] : [], _risky.Apply(guarded).Select(risk => risk.Kind));
        Assert.Empty(_risky.Apply(guarded.Clone().With(spec => spec.Container.Image = "web:2")));
    }

    [Fact]
    public void A_rollback_keeps_a_later_list_unless_the_user_opens_the_port()
    {
        var (now, earlier) = (Web("", "10.0.0.0/8"), Web("", ""));

        var kept = ReturnedSpecs.Of(now, earlier, FormatLevel.Newest);

        Assert.Equal(["10.0.0.0/8"], kept.Ports[0].Allow);
        Assert.Equal(
            ["port 8080/tcp of service web keeps its later x-orc-allow"], RouteGuards.DescribeKept(earlier, kept));
        Assert.Empty(ReturnedSpecs.Of(now, earlier, FormatLevel.Newest, opensRoutes: true).Ports[0].Allow);
    }

    [Fact]
    public void A_list_never_meets_an_agent_that_would_ignore_it()
    {
        var stack = Specs.Stack("shop", Web("0.0.0.0", "10.0.0.0/8").With(web => web.Ports[0].Mode = PortMode.Host));
        var limited = stack.Clone();
        Assert.Contains("a has an earlier one", PortGuards.FitToRelease(stack, _risky.Cluster.State).Single());
        Assert.Equal("", stack.Services[0].Ports[0].HostIp);

        _risky.Cluster.Do(Register("a", isNew: true));
        Assert.Empty(PortGuards.FitToRelease(limited, _risky.Cluster.State));
        _risky.Apply(limited.Services);

        Assert.Equal("0.0.0.0", limited.Services[0].Ports[0].HostIp);
        Assert.Contains("a port of shop/web", _risky.Cluster.Propose(Register("b", isNew: false)).Refusal?.Message);
    }

    private static Operation Register(string node, bool isNew)
    {
        var description = new NodeDescription(Specs.Node(4, 8192)) { LimitsPorts = isNew };
        return new Operation { PutNode = new PutNode { Id = node, Hostname = node, Description = description } };
    }

    private static ServiceSpec Web(string address, string list) => Specs.Service("web").With(spec => spec.Ports.Add(
        new PortSpec
        {
            Target = 80, Published = 8080, HostIp = address,
            Allow = { list.Split(' ', StringSplitOptions.RemoveEmptyEntries) },
        }));
}
