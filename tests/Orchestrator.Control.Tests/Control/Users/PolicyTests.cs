using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class PolicyTests
{
    private const string Apply = "Api/ApplyCompose";

    [Fact]
    public async Task A_permit_that_was_taken_back_cannot_be_used_by_any_other_way()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=owner");
        Assert.EndsWith(
            "orc stack allow shop privileged", await user.RefusedAsync(Apply, cluster.Shop("privileged: true")));
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['privileged']");
        await user.AskAsync(Apply, cluster.Shop("privileged: true"));
        var agent = await cluster.AddNodeAsync();
        await agent.UntilAsync(_ => agent.Assigned.Count > 0);
        await agent.ReportAsync(ReplicaState.Running, agent.Assigned.Keys);
        await Wait.UntilAsync(() => cluster.State.Replicas.Values.Any(Lookup.IsRunning));

        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','deny':['privileged']");

        await user.RefusedAsync("Api/Exec", "'start':{'replica':'web','command':['sh']}");
        await user.RefusedAsync("LocalContainers/CopyIn", "'start':{'name':'web'}");
        await user.RefusedAsync("Api/StartRun", "'service':'web','spec':{'container':{'command':['sh']}}");
        await user.RefusedAsync(
            Apply, cluster.Project(
                "shop", "services: {web: {image: $IMAGE}, side: {image: $IMAGE, pid: 'service:web'}}"));
        await user.AskAsync(Apply, cluster.Shop());
        await user.RefusedAsync("Api/RevertStack", "'stack':'shop'");
        await user.RefusedAsync("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_UNDO','toVersion':1");
    }

    [Fact]
    public async Task Fields_that_servers_fill_in_cannot_be_forged()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=owner");
        await user.AskAsync(Apply, cluster.Shop());
        var digest = cluster.State.Services["shop/web"].Spec.Container.ImageDigest;

        var run =
            await user.AskAsync("Api/StartRun", "'service':'web','spec':{'container':{'imageDigest':'sha256:0'}}");

        Assert.Equal(digest, cluster.State.Services[$"{run["run"]}"].Spec.Container.ImageDigest);
        Assert.Contains("only from its service", await user.RefusedAsync(
            "Api/StartRun", "'service':'web','spec':{'container':{'mounts':[{'files':{'version':'/nothing'}}]}}",
            StatusCode.InvalidArgument));
        await user.RefusedAsync(
            "Accounts/CreateToken", "'name':'t','grants':[{'stack':'shop','role':1}]", StatusCode.FailedPrecondition);
    }

    [Fact]
    public async Task A_quota_holds_for_applies_scaling_autoscaling_and_runs()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await cluster.Owner.AskAsync(
            "Api/UpdatePolicy", "'stack':'shop','replicas':3,'nanoCpus':2000000000,'memoryBytes':1073741824");
        (string Keys, string Reason)[] refused =
        [
            ("cpus: 1", "needs deploy.resources.limits.memory"), ("cpus: 3, mem_limit: 1g", "would have 3 cpus"),
            ("cpus: 1, mem_limit: 1g, scale: 2", "would have 2 GiB"),
            ("cpus: 0.1, mem_limit: 9m, deploy: {x-orc-autoscale: {min: 1, max: 9, cpu: 50%}}", "9 replicas"),
        ];

        foreach (var (keys, reason) in refused)
            Assert.Contains(reason, await user.RefusedAsync("Api/PlanCompose", cluster.Shop(keys)));
        await user.AskAsync(Apply, cluster.Shop("cpus: 0.1, mem_limit: 9m, scale: 3"));
        await user.RefusedAsync("Api/ScaleService", "'service':'web','replicas':4");
        await user.RefusedAsync("Api/StartRun", "'service':'web','spec':{'container':{}}");

        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','replicas':1");
        await user.AskAsync("Api/ScaleService", "'service':'web','replicas':2");
    }

    [Fact]
    public async Task Images_that_only_the_cluster_can_read_need_a_permit()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        var registry = cluster.Image.Split('/')[0];
        await user.RefusedAsync(Apply, cluster.Shop("pull_policy: never"));
        await user.RefusedAsync(Apply, cluster.Project("shop", "services: {web: {image: 'localhost:4602/bank/api'}}"));
        await cluster.Owner.AskAsync(
            "Api/CreateSecret", $"'kind':'LOGIN','name':'{registry}','content':'cHc=','labels':{{'username':'u'}}");

        Assert.EndsWith($"image:{registry}/app", await user.RefusedAsync(Apply, cluster.Shop()));

        await cluster.Owner.AskAsync("Api/UpdatePolicy", $"'stack':'shop','allow':['image:{registry}/*']");
        await user.AskAsync(Apply, cluster.Shop());
        await user.RefusedAsync("LocalBuilds/Build", $"'options':{{'tags':['{cluster.Image}']}}");
    }

    [Fact]
    public async Task A_misspelt_service_in_forward_auth_gives_a_warning()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var project = cluster.Shop("x-orc-http: {host: a.example.com, port: 80, forward_auth: {url: 'http://wbe/'}}");

        var plan = await cluster.Owner.AskAsync("Api/PlanCompose", project);

        Assert.Contains("asks 'wbe'", $"{plan["warnings"]![0]}");
    }
}
