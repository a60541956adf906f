using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class AuditTests
{
    [Fact]
    public async Task Changes_shells_and_refusals_are_recorded_once_and_without_values()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer+shell");
        var project = new ComposeProject(cluster.Shop("environment: {A: hunter2}")) { RequestId = "1" };

        await user.AskAsync("Api/ApplyCompose", project);
        await user.AskAsync("Api/ApplyCompose", project);
        await user.AskAsync("Api/ListStacks");
        await user.TryAsync("Api/Exec", "'start':{'replica':'web','command':['mysql','-phunter2']}");
        await user.RefusedAsync("Api/Logs", "'service':'web'");

        var records = (await cluster.AuditAsync()).Where(record => record.User == "token:ci").ToList();
        Assert.Equal(
            ["Done apply stack shop", "Started exec mysql in web", "Failed exec mysql in web", "Refused call Api/Logs"],
            records.Select(record => $"{record.Outcome} {record.Action.Split(':')[0]}"));
        Assert.All(records, record => Assert.Equal(("shop", "127.0.0.1"), (record.Stack, record.Address)));
        Assert.DoesNotContain("hunter2", string.Concat(records));
    }

    [Fact]
    public async Task A_flood_of_strangers_is_counted_and_cannot_forge_its_address()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync();
        var http = cluster.Http("wrong");
        http.DefaultRequestHeaders.Add("X-Forwarded-For", "192.0.2.7");
        http.DefaultRequestHeaders.Add(FrontHeaders.Address, "192.0.2.7");

        for (var i = 0; i < 300; i++)
            await JsonCaller.PostAsync(http, "Api/ListStacks", "");

        var refusals = (await cluster.AuditAsync()).Where(record => record.User == "").ToList();
        Assert.Equal(300, refusals.Sum(record => record.Repeats + 1));
        Assert.InRange(refusals.Count, 1, 120);
        Assert.All(refusals, record => Assert.Equal("127.0.0.1", record.Address));
    }

    [Fact]
    public async Task A_stack_returns_to_an_earlier_apply_with_a_removed_service_and_its_config()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await user.AskAsync("Api/ApplyCompose", cluster.Shop("configs: [c]", "configs: {c: {content: first}}"));
        var first = cluster.State.Stacks["shop"].Spec;
        await user.AskAsync("Api/ApplyCompose", cluster.Project("shop", "services: {api: {image: $IMAGE}}"));
        await Wait.UntilAsync(() => !cluster.State.Services.ContainsKey("shop/web"));
        Assert.Equal(cluster.State.Secrets.Keys, ClusterState.FromSnapshot(cluster.State.ToSnapshot()).Secrets.Keys);

        await user.AskAsync("Api/RevertStack", "'stack':'shop'");

        Assert.Equal(first, cluster.State.Stacks["shop"].Spec);
        var applies = (await user.AskAsync("Api/ListApplies", "'stack':'shop'"))["applies"]!;
        Assert.Equal(["web: added", "api: removed"], applies[2]!["changes"]!.AsArray().GetValues<string>());
        await user.AskAsync("Api/RemoveStack", "'name':'shop'");
        await Wait.UntilAsync(() => cluster.State.Secrets.IsEmpty);
    }
}
