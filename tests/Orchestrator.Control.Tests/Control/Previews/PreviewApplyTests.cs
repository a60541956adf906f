using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Previews;

[AfterGate]
public sealed class PreviewApplyTests
{
    private const string Name = "shop.pr-1", Route = "x-orc-http: [{host: shop.test, port: 80}]";
    private const string Login = $"'stack':'{Name}'";

    [Fact]
    public async Task A_deployer_of_the_parent_makes_a_preview_whose_password_stays_through_edits()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await user.AskAsync("Api/ApplyCompose", cluster.Shop($"{Route}, volumes: [a:/a]", "volumes: {a: }"));
        await user.AskAsync("Api/ApplyCompose", Preview(cluster, "volumes: [a:/a]", "volumes: {a: }", "shop.other"));

        var applied = await user.AskAsync(
            "Api/ApplyCompose", Preview(cluster, $"{Route}, volumes: [a:/a]", "volumes: {a: {name: shop_a}}"));
        var (login, spec) = (await user.AskAsync("Api/GetPreviewLogin", Login), cluster.State.Stacks[Name].Spec);
        var export = (string)(await user.AskAsync("Api/ExportStack", Login))["compose"]!;
        await user.AskAsync("Api/ApplyCompose", cluster.Project(Name, export));
        await user.AskAsync("Api/RevertStack", $"{Login},'number':1");

        Assert.Equal("http://pr-1--shop.shop.test", (string?)applied["preview"]!["addresses"]![0]);
        Assert.Equal("shop.test", cluster.State.Stacks[Name].PreviewData.ParentHosts["pr-1--shop.shop.test"]);
        Assert.Equal(spec.Services, cluster.State.Stacks[Name].Spec.Services);
        Assert.Equal($"{login}", $"{await user.AskAsync("Api/GetPreviewLogin", Login)}");
        Assert.DoesNotContain((string)login["password"]!, $"{applied}{export}", StringComparison.Ordinal);
        await user.AskAsync("Api/ScaleService", "'service':'web','replicas':2");
        Assert.Equal(2, cluster.State.Services["shop/web"].Spec.Replicas);
    }

    [Fact]
    public async Task A_plan_has_the_addresses_the_rewritten_values_and_the_hosts_that_stay()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("x-orc-http: {host: api.test, port: 80}"));

        var plan = await cluster.Owner.AskAsync(
            "Api/PlanCompose", Preview(cluster, $"{Route}, command: [shop.test, api.test]"));

        Assert.Equal("http://pr-1--shop.shop.test", (string?)plan["preview"]!["addresses"]![0]);
        Assert.Equal(
            "service web: command: shop.test -> pr-1--shop.shop.test", (string?)plan["preview"]!["rewrites"]![0]);
        Assert.Contains("command still names api.test", $"{plan["warnings"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_role_on_a_preview_reaches_nothing_else_and_other_users_do_not_see_it()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());
        var own = cluster.With(await cluster.CreateTokenAsync($"{Name}=deployer", "own"));
        var other = cluster.With(await cluster.CreateTokenAsync("bank=owner shop.pr-2=owner", "other"));

        await own.AskAsync("Api/ApplyCompose", Preview(cluster, Route));

        await own.RefusedAsync("Api/ApplyCompose", cluster.Shop());
        await own.RefusedAsync("LocalBuilds/Build", "'options':{'tags':['shop-web']}");
        await own.RefusedAsync("LocalBuilds/Build", $"'options':{{'tags':['orc-preview/{Name}/web','shop-web']}}");
        await other.RefusedAsync("Api/GetPreviewLogin", Login);
        Assert.Empty((await other.AskAsync("Api/ListPreviews"))["previews"]!.AsArray());
        Assert.Single((await own.AskAsync("Api/ListPreviews"))["previews"]!.AsArray());
    }

    [Fact]
    public async Task Not_even_the_owner_gets_around_the_rules_by_another_method()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['privileged']");
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("privileged: true"));
        await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, ""));
        var web = $"'name':'web','container':{{'image':'{cluster.Image}','imageDigest':'sha256:1'}}";
        (string Method, object Request, string Words)[] attempts =
        [
            ("Api/PlanCompose", Preview(cluster, "privileged: true"), "cannot have privileged"),
            ("Api/ApplyCompose", Preview(cluster, "volumes: ['/srv:/a:ro']"), "cannot have volumes /srv"),
            ("Api/ApplyStackPart", $"'spec':{{'name':'{Name}','services':[{{{web}}}]}}", "only as a whole"),
            ("Api/StartRun", $"'service':'{Name}/web','spec':{{'container':{{'privileged':true}}}}", "privileged"),
            ("Api/ApplyStack", "'spec':{'name':'shop'},'preview':{'name':'pr-1'}", "is no preview"),
        ];

        foreach (var (method, request, words) in attempts)
            Assert.Contains(
                words, await cluster.Owner.RefusedAsync(method, request, StatusCode.InvalidArgument),
                StringComparison.Ordinal);
    }

    [Fact]
    public async Task Secrets_of_production_get_random_values_that_stay()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'outer','content':'YQ=='");
        ComposeProject Project(string stack, string own) => new ComposeProject(Preview(
            cluster, "secrets: [outer, same, own]",
            "secrets: {outer: {external: true}, same: {file: same}, own: {file: own}}", stack))
        {
            Files = { ["same"] = "production", ["own"] = own },
        };
        await cluster.Owner.AskAsync("Api/ApplyCompose", Project("shop", "live"));
        var user = await cluster.AsAsync("shop=deployer");

        var applied = await user.AskAsync("Api/ApplyCompose", Project(Name, "test"));
        var secrets = cluster.State.Stacks[Name].Spec.Secrets;
        await user.AskAsync("Api/ApplyCompose", Project(Name, "test"));

        Assert.Equal(["outer", "same"], secrets.Where(secret => secret.Labels.Count > 0).Select(s => s.Name));
        Assert.All(secrets, secret => Assert.Equal(Name, cluster.State.Secrets[secret.Version].Stack));
        Assert.Equal(secrets, cluster.State.Stacks[Name].Spec.Secrets);
        Assert.Contains("orc stack allow shop preview-secret:same", $"{applied["warnings"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_next_leader_ends_a_preview_and_nothing_of_it_stays()
    {
        await using var cluster = await TeamCluster.StartAsync(servers: 3);
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());
        await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, Route, "x-orc-preview: {lives: 1s}"));

        await cluster.Group.StopAsync(await cluster.Group.LeaderAsync());

        await Wait.UntilAsync(() => cluster.State is { Stacks.Count: 1, Cluster.EndedPreviews.Count: 0 });
        Assert.Equal(["shop/web"], cluster.State.Services.Keys);
        Assert.Equal(["shop_default"], cluster.State.Networks.Keys);
        Assert.DoesNotContain(cluster.State.Secrets.Values, secret => secret.Stack == Name);
    }

    [Fact]
    public async Task A_preview_needs_its_own_domain_if_production_would_answer_at_its_address()
    {
        const string Wildcard = "x-orc-http: {host: '*.shop.test', port: 80}";
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop(Wildcard));

        await cluster.Owner.TryAsync("Api/ApplyCompose", Preview(cluster, Wildcard));
        Assert.DoesNotContain(Name, cluster.State.Stacks.Keys);

        await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, Wildcard, "x-orc-preview: {domain: a.test}"));
        Assert.Contains(Name, cluster.State.Stacks.Keys);
    }

    [Fact]
    public async Task An_untrusted_preview_gets_no_external_config_and_opens_no_port()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/CreateSecret", "'kind':'CONFIG','name':'mail','content':'YQ=='");
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("ports: ['8000:80']"));
        var spec = new StackSpec(cluster.State.Stacks["shop"].Spec) { Name = Name };
        var request = new ApplyStackRequest { Spec = spec, Preview = new PreviewOptions { Untrusted = true } };
        var withConfig = request.Clone();
        withConfig.Spec.Secrets.Add(new SecretSpec { Kind = SecretKind.Config, Name = "mail", ExternalName = "mail" });

        await cluster.Owner.RefusedAsync("Api/ApplyStack", withConfig);
        await cluster.Owner.AskAsync("Api/ApplyStack", request);

        Assert.True(cluster.State.Stacks[Name].PreviewData.PortsClosed);
    }

    [Fact]
    public async Task A_stack_is_not_renamed_while_its_preview_has_volumes()
    {
        await using var cluster = await TeamCluster.StartAsync();
        foreach (var stack in new[] { "shop", Name })
            await cluster.Owner.AskAsync(
                "Api/ApplyCompose", Preview(cluster, "volumes: [data:/data]", "volumes: {data: }", stack));

        var refusal = await Record.ExceptionAsync(
            () => cluster.Owner.AskAsync("Api/RenameStack", "'name':'shop','to':'store'"));

        Assert.Contains($"orc preview rm {Name}", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_first_route_does_not_take_the_link_of_a_preview()
    {
        await using var cluster = await TeamCluster.StartAsync();
        const string domain = "x-orc-preview: {domain: try.test}";
        var both = Route.Replace("[", "[{host: api.test, port: 81}, ", StringComparison.Ordinal);

        foreach (var (keys, stack) in new[] { (Route, "shop"), (Route, Name), (both, Name), (both, Name) })
            await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, keys, domain, stack));

        var routes = cluster.State.Services[$"{Name}/web"].Spec.Http;
        Assert.Equal(80, routes.Single(route => route.Host == "pr-1--shop.try.test").Port);
    }

    [Fact]
    public async Task A_database_keeps_its_random_password_after_that_of_production_is_shared()
    {
        await using var cluster = await TeamCluster.StartAsync();
        Task ApplyAsync(string stack) => cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(Preview(
            cluster, "secrets: [key], volumes: [data:/var/lib/mysql]",
            "secrets: {key: {file: key}}\nvolumes: {data: }", stack))
        {
            Files = { ["key"] = "production" },
        });
        await ApplyAsync("shop");
        await ApplyAsync(Name);
        var secrets = cluster.State.Stacks[Name].Spec.Secrets;

        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['preview-secret:key']");
        await ApplyAsync(Name);

        Assert.Equal(secrets, cluster.State.Stacks[Name].Spec.Secrets);
    }

    [Fact]
    public async Task Restored_servers_give_a_preview_time_for_another_apply()
    {
        await using var cluster = await TeamCluster.StartAsync();
        foreach (var stack in new[] { "shop", Name })
            await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, Route, "", stack));
        var nowMs = cluster.State.Stacks[Name].Preview.EndsMs + 1;

        var restored = Orchestrator.Control.Membership.Restoring.Begin(cluster.State, nowMs);

        Assert.Equal(7, TimeSpan.FromMilliseconds(restored.Stacks[Name].Preview.EndsMs - nowMs).TotalDays);
    }

    [Fact]
    public async Task The_leader_stops_a_preview_whose_node_reports_a_low_disk()
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var agent = await FakeAgent.RegisterAsync(cluster.Group.Channel(Role.Agent, "a"), "a", Specs.Node(4, 99));
        await agent.UntilAsync(message => message.Registered is not null);
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop());
        await cluster.Owner.AskAsync("Api/ApplyCompose", Preview(cluster, "x-orc-sleep: false"));

        await agent.ReportAsync(new MachineReport { DiskIsLow = true });

        await Wait.UntilAsync(() => cluster.State.Services[$"{Name}/web"].Stopped);
        Assert.False(cluster.State.Services["shop/web"].Stopped);
        Assert.Contains("ran low", $"{await cluster.Owner.AskAsync("Api/ListPreviews")}", StringComparison.Ordinal);
    }

    private static ComposeProject Preview(TeamCluster cluster, string keys, string rest = "", string stack = Name) =>
        new ComposeProject(cluster.Shop(keys, rest)) { Stack = stack };
}
