using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class DemandCallTests
{
    private const string Apply = "Api/ApplyCompose", Update = "Api/UpdatePolicy";
    private const string User = "'stack':'shop','demands':{'isolation':1,'egress':{'allowed':['a.example']}}";

    [Fact]
    public async Task Only_the_owner_of_the_cluster_makes_demands_and_bad_ones_change_nothing()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=owner");
        string[] bad =
        [
            "'stack':'shop','demands':{'previews':7}", "'stack':'shop','demands':{'egress':{'allowed':['a b']}}",
            "'stack':'shop.pr','demands':{'isolation':1}", "'stack':'*','allow':['privileged'],'demands':{}",
        ];

        await user.RefusedAsync(Update, User);
        await user.RefusedAsync(Update, $"{User},'allow':['preview:data']");
        await user.RefusedAsync(Update, "'stack':'shop','demands':{'exempt':true}");
        await user.RefusedAsync(Update, "'stack':'*','demands':{'isolation':0}");
        foreach (var request in bad)
            await cluster.Owner.RefusedAsync(Update, request, StatusCode.InvalidArgument);

        Assert.Empty(cluster.State.Accounts.Policies);
    }

    [Fact]
    public async Task Files_exports_and_earlier_applies_need_no_change()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=owner");
        await user.AskAsync(Apply, cluster.Shop("user: first"));
        await user.AskAsync(Apply, cluster.Shop());

        var plan = (await cluster.Owner.AskAsync("Api/PlanDemand", User))["plan"]![0]!;
        Assert.Equal(("shop/web", Isolation.None), ($"{plan["serviceId"]}", Web().Spec.Container.Isolation));
        Assert.Equal($"{plan}", $"{(await cluster.Owner.AskAsync(Update, User))["plan"]![0]}");
        await user.AskAsync(Update, "'stack':'shop','allow':['preview:data']");

        Assert.True(Web().Rollout.Confined);
        var export = $"{(await user.AskAsync("Api/ExportStack", "'stack':'shop'"))["compose"]}";
        Assert.DoesNotContain("x-orc-isolation", export);
        foreach (var project in new[] { cluster.Project("shop", export), cluster.Shop("x-orc-isolation: none") })
            Assert.Equal("UNCHANGED", $"{(await user.AskAsync(Apply, project))["actions"]![0]!["verb"]}");
        Assert.Equal(2, Web().Version);
        await user.AskAsync("Api/RevertStack", "'stack':'shop','number':1");
        Assert.Equal(("first", Isolation.User), (Web().Spec.Container.User, Web().Spec.Container.Isolation));
        Assert.Contains("does not cover", $"{await user.AskAsync(Apply, cluster.Shop("x-orc-egress: [b.example]"))}");
        Assert.Contains(
            "dns cannot", await user.RefusedAsync(Apply, cluster.Shop("dns: 192.0.2.1"), StatusCode.InvalidArgument));

        Service Web() => cluster.State.Services["shop/web"];
    }

    [Fact]
    public async Task A_run_cannot_have_less_than_its_service()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync(Apply, cluster.Shop("x-orc-isolation: sandbox, x-orc-egress: []"));

        var run = await cluster.Owner.AskAsync("Api/StartRun", "'service':'web','spec':{'container':{'isolation':1}}");

        var spec = cluster.State.Services[$"{run["run"]}"].Spec;
        Assert.Equal((Isolation.Sandbox, 0), (spec.Container.Isolation, spec.Egress.Allowed.Count));
        await cluster.Owner.RefusedAsync(
            "Api/StartRun", "'service':'web','spec':{'container':{'privileged':true}}", StatusCode.InvalidArgument);
    }

    [Fact]
    public async Task A_demand_and_its_builds_need_a_node_that_offers_the_level()
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var weak = await AddNodeAsync(cluster, "n1", "the kernel is too old");
        await cluster.Owner.AskAsync(Apply, cluster.Shop());
        Assert.Contains("too old", await cluster.Owner.RefusedAsync(Update, User, StatusCode.FailedPrecondition));
        using var good = await AddNodeAsync(cluster, "n2");
        await cluster.Owner.AskAsync(Update, User);

        var chosen = await cluster.Owner.AskAsync("Builders/Choose", "'stack':'shop'");
        using var build = new LocalBuilds.LocalBuildsClient(cluster.Group.Channel(Role.Admin, "admin"))
            .Build([new Metadata.Entry("x-orc-node", "n1")], cancellationToken: ServerGroup.Deadline);
        await build.RequestStream.WriteAsync(
            new BuildInput { Options = new BuildOptions { Tags = { "shop-api" } } }, ServerGroup.Deadline);

        Assert.Equal(("n2", "ISOLATION_USER"), ($"{chosen["nodeId"]}", $"{chosen["demanded"]}"));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => build.ResponseStream.MoveNext(ServerGroup.Deadline));
        Assert.Contains("needs the isolation user", refusal.Status.Detail);
    }

    [Fact]
    public async Task A_build_gets_the_lists_of_its_stacks()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.AddNodeAsync();
        await cluster.Owner.AskAsync(Update, "'stack':'shop','demands':{'egress':{'allowed':['*.a.test','b.test']}}");
        await cluster.Owner.AskAsync(Update, "'stack':'bank','demands':{'egress':{'allowed':['x.a.test:80']}}");

        var chosen = await cluster.Owner.AskAsync("Builders/Choose", "'stack':'shop.pr-1','images':['bank-api']");

        Assert.Equal(["x.a.test:80"], ChooseBuilderResponse.Parser.ParseJson($"{chosen}").Egress?.Allowed);
    }

    [Fact]
    public async Task A_build_gets_the_list_for_all_stacks_unless_its_stack_has_another()
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var agent = await AddNodeAsync(cluster, "n1");
        await cluster.Owner.AskAsync(Update, "'stack':'shop','demands':{'egress':{'allowed':['b.test']}}");
        await cluster.Owner.AskAsync(Update, "'stack':'tools','demands':{'exempt':true}");

        var status = await cluster.Owner.AskAsync(Update, "'stack':'*','demands':{'egress':{'allowed':['*']}}");

        Assert.Contains("stack shop keeps its own egress list", $"{status}");
        foreach (var (stack, entry) in new[] { ("", "*"), ("later", "*"), ("shop", "b.test"), ("tools", null) })
        {
            var chosen = await cluster.Owner.AskAsync("Builders/Choose", $"'stack':'{stack}','images':['my-app']");
            Assert.Equal(entry, ChooseBuilderResponse.Parser.ParseJson($"{chosen}").Egress?.Allowed.Single());
        }
    }

    [Theory, InlineData("shop=viewer"), InlineData("shop=owner", "b.example")]
    public async Task Viewers_see_the_counts_of_refusals_and_owners_also_the_targets(string role, params string[] seen)
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var agent = await AddNodeAsync(cluster, "n1");
        var viewer = await cluster.AsAsync(role);
        await cluster.Owner.AskAsync(Apply, cluster.Project(
            "shop", "services: {a: &a {image: $IMAGE, x-orc-egress: []}, b: {<<: *a, scale: 0}}"));
        await agent.UntilAsync(_ => agent.Assigned.Count > 0);
        var own = new EgressRefusals
        {
            ServiceId = "shop/a", Packets = ulong.MaxValue, Targets = { "b.example", "a\nb", new string('a', 300) },
        };

        await agent.ReportAsync(
            new MachineReport { EgressRefusals = { own, own, new EgressRefusals(own) { ServiceId = "shop/b" } } });

        await Wait.UntilAsync(async () => (await ListAsync())[0] is not null);
        Assert.Equal(
            [new EgressRefusals { ServiceId = "shop/a", Packets = 1UL << 40, Targets = { seen } }, null],
            await ListAsync());

        async Task<List<EgressRefusals?>> ListAsync() =>
        [
            .. ListServicesResponse.Parser.ParseJson($"{await viewer.AskAsync("Api/ListServices")}").Services
                .Select(status => status.EgressRefusals),
        ];
    }

    private static async Task<FakeAgent> AddNodeAsync(TeamCluster cluster, string id, string obstacle = "")
    {
        var description = new NodeDescription(Specs.Node(4, 4096))
        {
            LimitsEgress = true,
            Isolations = { new IsolationTrial { Level = Isolation.User, Obstacle = obstacle } },
        };
        var agent = await FakeAgent.RegisterAsync(cluster.Group.Channel(Role.Agent, id), id, description);
        await agent.UntilAsync(message => message.Registered is not null);
        return agent;
    }
}
