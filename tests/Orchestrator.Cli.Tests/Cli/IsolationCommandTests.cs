using Orchestrator.Model;
using Orchestrator.Tests.Cli.Building;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class IsolationCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-isolation-").FullName;

    public IsolationCommandTests()
    {
        File.WriteAllText($"{_directory}/Dockerfile", "FROM base\nRUN make\n");
        File.WriteAllText($"{_directory}/list.yaml", "name: shop\nservices: {web: {image: a, x-orc-egress: []}}");
        File.WriteAllText($"{_directory}/build.yaml", "name: shop\nservices: {web: {build: ., runtime: runsc}}");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("apply --detach -f DIR/list.yaml")]
    [InlineData("plan -f DIR/list.yaml")]
    [InlineData("run --cluster -d --isolation user app")]
    [InlineData("stack demand shop --isolation user")]
    public async Task Servers_that_would_ignore_a_limit_get_no_request(string line)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Info.FormatLevel = FormatLevel.Third;

        Assert.Contains("earlier release", (await cluster.OrcAsync(Words(line))).Error);
        Assert.All(cluster.Requests, request => Assert.IsType<GetClusterInfoRequest>(request));
        cluster.Info.FormatLevel = FormatLevel.Fourth;
        Assert.Equal(0, (await cluster.OrcAsync(Words(line))).ExitCode);
    }

    [Theory]
    [InlineData("run --isolation sandbox app")]
    [InlineData("build --isolation sandbox DIR")]
    [InlineData("compose build -f DIR/build.yaml")]
    public async Task An_agent_that_would_ignore_the_level_gets_no_request(string line)
    {
        await using var old = await FakeBuilder.StartAsync();

        Assert.Contains("sandbox: the agent is of an earlier release", (await old.OrcAsync(Words(line))).Error);
        Assert.Empty(old.Options.Dockerfile);
    }

    [Theory]
    [InlineData("shop --isolation none", "'stack':'shop','demands':{'isolation':0}")]
    [InlineData("shop --egress a,b --egress c", "'stack':'shop','demands':{'egress':{'allowed':['a','b','c']}}")]
    [InlineData("shop --egress none", "'stack':'shop','demands':{'egress':{}}")]
    [InlineData("shop --egress any", "'stack':'shop','demands':{'removesEgress':true}")]
    [InlineData("--all-stacks --previews sandbox", "'stack':'*','demands':{'previews':2}")]
    public async Task A_demand_sends_only_what_is_named_and_tells_what_it_replaces(string flags, string json)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Info.FormatLevel = FormatLevel.Fourth;
        cluster.Policy.Policy.Demands = new Demands { Previews = Isolation.User, Egress = new EgressList() };
        cluster.Policy.Replacing.Add("shop/web");

        var (_, output, _) = await cluster.OrcAsync(Words($"stack demand {flags}"));

        Assert.Equal(UpdatePolicyRequest.Parser.ParseJson($"{{{json}}}".Replace('\'', '"')), cluster.Requests.Last());
        Assert.EndsWith("previews user, egress []\nreplacing the replicas of shop/web\n", output);
    }

    [Theory]
    [InlineData("shop", "add --isolation")]
    [InlineData("--previews user", "name a stack")]
    [InlineData("shop --isolation vm", "expected none, user or sandbox")]
    [InlineData("shop --egress any,a", "the only entry")]
    [InlineData("shop --egress https://a", "must not be a URL")]
    [InlineData("--all-stacks --exempt on", "neither a stack nor --exempt")]
    [InlineData("shop --exempt yes", "expected on or off")]
    public async Task A_bad_demand_is_not_sent(string flags, string error)
    {
        await using var cluster = await FakeCluster.StartAsync();

        Assert.Contains(error, (await cluster.OrcAsync(Words($"stack demand {flags}"))).Error);
        Assert.Empty(cluster.Requests);
    }

    [Theory]
    [InlineData("--all-stacks --isolation user"), InlineData("--all-stacks --egress *"), InlineData("a --exempt on")]
    public async Task A_demand_on_all_stacks_needs_servers_that_know_it(string flags)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Info.FormatLevel = FormatLevel.Fourth;

        Assert.Contains("earlier release", (await cluster.OrcAsync(Words($"stack demand {flags}"))).Error);
        cluster.Info.FormatLevel = FormatLevel.Fifth;
        Assert.Equal(0, (await cluster.OrcAsync(Words($"stack demand {flags}"))).ExitCode);
    }

    [Theory, InlineData("--network host"), InlineData("--network other"), InlineData("--network-alias a")]
    public async Task A_run_of_a_service_cannot_choose_its_network(string flag)
    {
        await using var cluster = await FakeCluster.StartAsync();

        var (_, _, error) = await cluster.OrcAsync(Words($"run --service shop/web {flag} true"));

        Assert.Contains("networks of its service", error);
        Assert.Empty(cluster.Requests.OfType<StartRunRequest>());
    }

    [Theory, InlineData("shop_default", true), InlineData("default", true), InlineData("shop_back", false)]
    public async Task A_run_may_name_a_network_that_its_service_has(string network, bool isStarted)
    {
        await using var cluster = await FakeCluster.StartAsync();
        var spec = new ServiceSpec { Name = "web", Networks = { new NetworkAttachment { Network = "default" } } };
        var web = new Service { Id = "shop/web", Stack = "shop", Name = "web", Spec = spec };
        cluster.Services.Add(new ServiceStatus { Service = web });

        var (exitCode, _, _) = await cluster.OrcAsync(Words($"run -d --service shop/web --network {network} true"));

        Assert.Equal((isStarted ? 0 : 2, isStarted), (exitCode, cluster.Requests.OfType<StartRunRequest>().Any()));
    }

    private string[] Words(string line) => line.Replace("DIR", _directory, StringComparison.Ordinal).Split(' ');
}
