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
        File.WriteAllText($"{_directory}/build.yaml", "name: shop\nservices: {web: {build: ., runtime: runsc}}");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("run --isolation sandbox app")]
    [InlineData("build --isolation sandbox DIR")]
    [InlineData("compose build -f DIR/build.yaml")]
    public async Task An_agent_that_lacks_the_level_gets_no_request(string line)
    {
        await using var builder = await FakeBuilder.StartAsync();

        Assert.Contains("sandbox: runsc is missing", (await builder.OrcAsync(Words(line))).Error);
        Assert.Empty(builder.Options.Dockerfile);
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
        cluster.Policy.Policy.Demands = new Demands { Previews = Isolation.User, Egress = new EgressList() };
        cluster.Policy.Replacing.Add("shop/web");

        var (_, output, _) = await cluster.OrcAsync(Words($"stack demand --detach {flags}"));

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
