using System.Text;
using Grpc.Core;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Stacks;

/// <summary>Changes the stack "shop" one object at a time, with a token that may only deploy it.</summary>
[AfterGate]
public sealed class StackPartTests
{
    private const string Apply = "Api/ApplyStackPart", Remove = "Api/RemoveStackPart";
    private const string Network = "'networks':[{'name':'default'}]";
    private const string Mount = ",'secrets':[{'source':'key','target':'/run/secrets/key'}]";

    [Fact]
    public async Task Parts_in_a_row_are_one_apply_and_a_new_secret_waits_for_its_service()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await DeployAsync(cluster, user);
        var first = VersionOfKey(cluster);

        await user.AskAsync(Apply, Part(Secret("Mg==")));
        Assert.Equal(first, VersionOfKey(cluster));
        await user.AskAsync(Apply, Part(Service(cluster, "web", Mount)));

        Assert.NotEqual(first, VersionOfKey(cluster));
        Assert.Equal([1, 2], cluster.State.Histories["shop"].Applies.Select(apply => apply.Number));
        await user.AskAsync("Api/RevertStack", "'stack':'shop'");
        Assert.Equal(first, VersionOfKey(cluster));
        Assert.Equal("shop", cluster.State.Networks["shop_default"].Stack);
        Assert.True(cluster.State.Stacks["shop"].MadeOfParts);
    }

    [Fact]
    public async Task A_change_of_a_label_does_not_undo_a_rollback()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await DeployAsync(cluster, cluster.Owner);
        var first = VersionOfKey(cluster);
        await cluster.Owner.AskAsync(Apply, Part(Secret("Mg==")));
        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "web", Mount)));
        await cluster.Owner.AskAsync("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_UNDO'");

        await cluster.Owner.AskAsync(
            Apply, Part(Service(cluster, "web", Mount, "'labels':{'a':'b'},")) + ",'keepsVersions':true");

        Assert.Equal((first, "b"), (VersionOfKey(cluster), cluster.State.Services["shop/web"].Spec.Labels["a"]));
    }

    [Fact]
    public async Task The_stack_ends_with_its_last_object_and_leaves_no_secret()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await DeployAsync(cluster, user);
        foreach (var used in new[] { "'secret':'key'", "'network':'default'" })
            Assert.EndsWith(
                "in use by service shop/web",
                await user.RefusedAsync(Remove, $"'stack':'shop',{used}", StatusCode.Aborted));

        await user.AskAsync(Remove, "'stack':'shop','service':'web'");
        await user.AskAsync(Remove, "'stack':'shop','secret':'key'");
        Assert.Single(cluster.State.Stacks);
        await user.AskAsync(Remove, "'stack':'shop','network':'default'");

        Assert.Empty(cluster.State.Stacks);
        await Wait.UntilAsync(() => cluster.State is { Secrets.Count: 0, Networks.Count: 0, Services.Count: 0 });
    }

    [Fact]
    public async Task Changes_at_the_same_time_keep_each_other_and_get_different_ports()
    {
        await using var cluster = await TeamCluster.StartAsync();
        const string ports = "'ports':[{'target':80,'published':30000,'publishedLast':30099}],";
        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "old")));

        await Task.WhenAll(Enumerable.Range(1, 8)
            .Select(i => cluster.Owner.AskAsync(Apply, Part(Service(cluster, $"web{i}", keys: ports))))
            .Prepend(cluster.Owner.AskAsync(Remove, "'stack':'shop','service':'old'")));

        Assert.Equal(
            Enumerable.Range(30000, 8),
            cluster.State.Services.Values.Where(s => !s.Removing).Select(s => s.Spec.Ports[0].Published).Order());
    }

    [Fact]
    public async Task A_part_cannot_take_a_content_by_its_version()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await DeployAsync(cluster, cluster.Owner);
        var version = VersionOfKey(cluster);

        await cluster.Owner.AskAsync(
            Apply,
            $"'spec':{{'name':'other','secrets':[{{'name':'key','version':'{version}'}}]}},'accept':['lost-value']");

        Assert.NotEqual(version, cluster.State.Stacks["other"].Spec.Secrets[0].Version);
    }

    [Fact]
    public async Task A_registry_that_hangs_does_not_block_other_parts()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await using var hanging = await FakeRegistry.StartAsync();
        hanging.Refusal = 0;
        using var stuck = await cluster.Owner.OpenAsync(
            Apply, Part(Service(cluster, "stuck").Replace(cluster.Image, hanging.Image)));
        await Wait.UntilAsync(() => !hanging.Requests.IsEmpty);

        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "web")));

        Assert.Equal(["shop/web"], cluster.State.Services.Keys);
        Assert.False(stuck.ResponseHeadersAsync.IsCompleted);
    }

    [Fact]
    public async Task A_service_can_be_changed_after_its_rollback_to_a_removed_secret()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await RollBackToRemovedSecretAsync(cluster);
        var version = VersionOfKey(cluster);
        // Docker's clients name a secret that the stack does not list like one of the cluster.
        var service = Service(cluster, "web", Mount, "'labels':{'a':'b'},");

        await cluster.Owner.AskAsync(
            Apply, Part($"{service},'secrets':[{{'name':'key','externalName':'key'}}]") + ",'keepsVersions':true");

        Assert.Equal((version, "b"), (VersionOfKey(cluster), cluster.State.Services["shop/web"].Spec.Labels["a"]));
        Assert.Equal("", Assert.Single(cluster.State.Stacks["shop"].Spec.Secrets).ExternalName);
    }

    [Fact]
    public async Task A_rollback_to_a_removed_secret_does_not_block_other_parts()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await RollBackToRemovedSecretAsync(cluster);

        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "db")));

        Assert.Equal(VersionOfKey(cluster), Assert.Single(cluster.State.Stacks["shop"].Spec.Secrets).Version);
    }

    [Theory, InlineData("old", false), InlineData("new", true)]
    public async Task A_route_brings_its_users_and_only_a_new_label_changes_them(string label, bool isChanged)
    {
        await using var cluster = await TeamCluster.StartAsync();
        async Task<string> SendAsync(string text, string user)
        {
            var users = Encoding.UTF8.GetBytes($"{user}:{{SHA}}W6ph5Mm5Pz8GgiULbPgzG37mj9g=");
            var keys = $"'labels':{{'traefik.http.middlewares.m.basicauth.users':'{text}'}},'http':[{{'host':'a.test',"
                + "'path':'/','port':80,'options':{'basicAuth':{'users':{'name':'key'}}}}],";
            var part = Part($"{Secret(Convert.ToBase64String(users))},{Service(cluster, "web", keys: keys)}");
            await cluster.Owner.AskAsync(Apply, $"{part},'keepsVersions':true");
            return cluster.State.Services["shop/web"].Spec.Http[0].Options.BasicAuth.Users.Version;
        }

        Assert.Equal(isChanged, await SendAsync("old", "ann") != await SendAsync(label, "bob"));
    }

    [Fact]
    public async Task A_part_cannot_change_the_middleware_of_another_route()
    {
        await using var cluster = await TeamCluster.StartAsync();
        string Office(string range) => Part(Service(cluster, "proxy",
            keys: $"'labels':{{'traefik.http.middlewares.office.ipallowlist.sourcerange':'{range}'}},"));
        const string keys = "'labels':{'traefik.http.routers.r.middlewares':'office@swarm'},"
            + "'http':[{'host':'a.test','path':'/','port':80}],";
        await cluster.Owner.AskAsync(Apply, Office("10.0.0.0/8"));
        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "web", keys: keys)));

        var refusal = await cluster.Owner.RefusedAsync(Apply, Office("10.0.0.1"), StatusCode.FailedPrecondition);

        Assert.Contains("service web also uses the middleware office", refusal);
    }

    private static async Task RollBackToRemovedSecretAsync(TeamCluster cluster)
    {
        await DeployAsync(cluster, cluster.Owner);
        await cluster.Owner.AskAsync(Apply, Part(Service(cluster, "web")));
        await cluster.Owner.AskAsync(Remove, "'stack':'shop','secret':'key'");
        await cluster.Owner.AskAsync("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_UNDO'");
    }

    private static async Task DeployAsync(TeamCluster cluster, JsonCaller user)
    {
        foreach (var part in new[] { Network, Secret("MQ=="), Service(cluster, "web", Mount) })
            await user.AskAsync(Apply, Part(part));
    }

    private static string Part(string objects) => $"'spec':{{'name':'shop',{objects}}}";

    private static string Secret(string content) => $"'secrets':[{{'name':'key','content':'{content}'}}]";

    private static string Service(TeamCluster cluster, string name, string container = "", string keys = "") =>
        $"{Network},'services':[{{'name':'{name}','replicas':1,'networks':[{{'network':'default'}}],{keys}"
        + $"'container':{{'image':'{cluster.Image}'{container}}}}}]";

    private static string VersionOfKey(TeamCluster cluster) =>
        cluster.State.Services["shop/web"].Spec.Container.Secrets[0].Version;
}
