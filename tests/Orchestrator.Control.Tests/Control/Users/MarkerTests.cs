using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>All names and values of a second stack contain a marker, which no user of the first may see.</summary>
[AfterGate]
public sealed class MarkerTests
{
    // Random ids never contain the digit 9, so they cannot contain the marker by chance.
    private const string Marker = "zq9x";

    private const string Other = """
        services:
          zq9x-api:
            image: $IMAGE
            environment: {zq9x: zq9x}
            ports: ["8080:80"]
            networks: {zq9x-net: {aliases: [zq9x-alias]}, proxy: {ipv4_address: 10.77.0.5}, theirs: }
            volumes: ["zq9x-data:/zq9x", "/srv/zq9x:/zq9x2", "ours:/zq9x3"]
            configs: [zq9x-config]
            secrets: [zq9x-secret]
            x-orc-http: [{host: zq9x.example.com, port: 80}, {host: both.example.com, port: 80}]
          web: {image: $IMAGE, command: zq9x}
        networks:
          zq9x-net: {ipam: {config: [{subnet: 10.88.0.0/16}]}}
          proxy: {external: true}
          theirs: {external: true, name: shop_default}
        volumes: {zq9x-data: , ours: {external: true, name: shop_data}}
        configs: {zq9x-config: {content: zq9x}}
        secrets: {zq9x-secret: {environment: IMAGE}}
        """;

    private static readonly (string Keys, string More)[] s_conflicts =
    [
        ("ports: ['8080:80']", ""), ("ports: ['80:80']", ""), ("x-orc-http: {host: both.example.com, port: 80}", ""),
        ("networks: [n]", "networks: {n: {ipam: {config: [{subnet: 10.88.0.0/16}]}}}"),
        ("networks: {proxy: {ipv4_address: 10.77.0.5}}", "networks: {proxy: {external: true}}"),
        ("secrets: [missing]", "secrets: {missing: {external: true}}"),
    ];

    [Fact]
    public async Task No_answer_to_the_owner_of_one_stack_names_another()
    {
        await using var cluster = await StartAsync();
        var token = await cluster.CreateTokenAsync("shop=owner");
        var (user, http) = (cluster.With(token), cluster.Http(token));
        var cases = MethodCases.All.SkipLast(3).Select(c => (c.Method, c.Request)).ToList();
        var missing = cases.Select(c => (c.Method, c.Request.Replace("shop/web", "nothing").Replace("_data", "_none")));
        var shortened = cases.Select(c => (c.Method, c.Request.Replace("shop/web", "web")));
        (string, string)[] lookups =
        [
            ("Api/ListNetworks", "'name':'none'"), ("Api/ListReplicas", "'node':'n1'"),
            ("Api/ListReplicas", "'service':'none'"), ("Api/ListEndpoints", "'service':'web'"),
            ("Api/ListSecrets", "'name':'none'"), ("Api/WhyReplica", "'replica':'db.1'"),
            .. "0123456789abcdef".Select(digit => ("Api/WhyReplica", $"'replica':'{digit}'")),
        ];

        foreach (var (keys, rest) in s_conflicts)
        {
            Assert.Contains(Marker, (await cluster.Owner.TryAsync("Api/PlanCompose", cluster.Shop(keys, rest))).Text);
            Assert.DoesNotContain(Marker, (await user.TryAsync("Api/ApplyCompose", cluster.Shop(keys, rest))).Text);
        }
        foreach (var (method, request) in cases.Union(missing).Union(shortened).Union(lookups))
            Assert.DoesNotContain(
                Marker, $"{await user.TryAsync(method, request)}{await JsonCaller.PostAsync(http, method, request)}");
    }

    [Fact]
    public async Task A_guessed_name_gets_the_same_answer_as_one_that_does_not_exist()
    {
        await using var cluster = await StartAsync();
        var user = await cluster.AsAsync("shop=owner");

        var port = await user.TryAsync("LocalContainers/ForwardPort", "'name':'zq9x/zq9x-api'");
        Assert.Contains("zq9x/zq9x-api", port.Text);
        foreach (var (method, request, _, _) in MethodCases.All.Where(c => c.Request.Contains("shop")))
        {
            var guess = request.Replace("shop_data", "shop_zq9x-data").Replace("shop", Marker);
            var (hit, miss) =
                (await user.TryAsync(method, guess), await user.TryAsync(method, guess.Replace(Marker, "yyy")));
            Assert.Equal($"{method} {miss}", $"{method} {hit}".Replace(Marker, "yyy"));
        }
    }

    [Fact]
    public void The_failed_start_of_another_stack_is_hidden_in_the_verdict_about_a_node()
    {
        var mask = new AnswerMask(ClusterState.Empty, new Rights([GrantText.Parse("shop=owner")]));

        Assert.DoesNotContain(Marker, $"{mask.Apply(new NodeVerdict { StartFailure = $"user {Marker} is missing" })}");
    }

    private static async Task<TeamCluster> StartAsync()
    {
        var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();
        await RoleTests.DeployWithVolumeAsync(cluster);
        await using var node = await PathNode.StartAsync(cluster, NodePath.PathAbsent);
        await cluster.Owner.AskAsync("Api/CreateNetwork", "'network':{'name':'proxy','subnet':'10.77.0.0/16'}");
        await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'zq9x','content':'enE5eA=='");
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'zq9x','allow':['path:/zq9x']");
        await cluster.Owner.AskAsync(
            "Api/UpdatePolicy",
            "'stack':'shop','allow':['port:*','host:*','subnet:*','network:proxy','secret:missing']");
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Project(Marker, Other));
        await cluster.CreateTokenAsync("zq9x=deployer shop=viewer", Marker);
        await Wait.UntilAsync(() => cluster.State.Volumes.ContainsKey("zq9x_zq9x-data"));
        return cluster;
    }
}
