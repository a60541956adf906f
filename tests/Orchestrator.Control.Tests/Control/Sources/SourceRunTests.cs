using Grpc.Core;
using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

[AfterGate]
public sealed class SourceRunTests
{
    [Fact]
    public async Task The_history_and_the_audit_trail_name_the_commit()
    {
        await using var team = await SourceTeam.StartAsync();

        var run = await team.AddAsync();

        Assert.Equal(GitRunState.Succeeded, run.State);
        Assert.Equal(("git:shop", run.Commit), (team.Applies[0].User, team.Applies[0].Origin.Commit));
        var record = Assert.Single(await team.Cluster.AuditAsync(), each => each.User == "git:shop");
        Assert.Equal(("Ann <ann@example.com>", "context:admin"), (record.Origin.Commit.Author, record.TokenMadeBy));
        Assert.Contains("Change the shop\nline of the  [31mbuild\nall services are up\n", RunLog.Unpack(run.Log));
        Assert.Empty(team.Cluster.State.Accounts.Logins);
    }

    [Fact]
    public async Task A_poll_without_news_writes_nothing()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync();
        var before = team.Source;

        await team.SyncAsync();

        Assert.Same(before, team.Source);
        Assert.Single(team.Node.Orders.OfType<ReadOrder>());
    }

    [Fact]
    public async Task A_failed_verdict_rolls_the_stack_back()
    {
        await using var team = await SourceTeam.StartAsync();
        var good = await team.AddAsync();
        team.Node.Deploy = async (_, apply) =>
        {
            await apply();
            return 1;
        };

        team.Node.Push("command: [crash]");
        var run = await team.SyncAsync();

        Assert.Equal("service web does not start; the stack was rolled back to apply 1", run.Message);
        Assert.Equal([good.Commit, run.Commit, good.Commit], team.Applies.Select(apply => apply.Origin.Commit));
        Assert.Empty(team.Cluster.State.Services["shop/web"].Spec.Container.Command);
        Assert.Equal(good.Commit.Id, team.Node.Orders.OfType<ReadOrder>().Last().Ancestor);
        Assert.Contains("was rolled back already", await team.Cluster.Owner.RefusedAsync(
            "Api/RevertStack", "'stack':'shop'", StatusCode.FailedPrecondition));
    }

    [Fact]
    public async Task A_newer_commit_replaces_a_run_that_is_past_its_time()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync(request => request.Settings.TimeoutMs = 1000);
        team.Node.Deploy = async (_, apply) =>
        {
            await apply();
            return 4;
        };
        team.Node.Push("deploy: {mode: replicated-job}");
        await team.Cluster.Owner.AskAsync("GitSources/SyncSource", SourceTeam.Name);
        await Wait.UntilAsync(() => team.Source.Runs[^1] is { Number: 2, AppliedRevision: > 0 });

        team.Node.Deploy = null;
        team.Node.Push("user: ann");
        await team.Cluster.Owner.AskAsync("GitSources/SyncSource", SourceTeam.Name);
        Assert.StartsWith("run 2 is under way", team.Source.Runs[^1].Message);
        var run = await team.AwaitRunAsync();

        Assert.Equal((GitRunState.Succeeded, 1), (run.State, run.EarlierApply));
        Assert.Equal("it was not up in time, so run 3 has taken its place", team.Source.Runs[1].Message);
    }

    [Fact]
    public async Task A_source_of_the_cluster_owner_needs_permits_and_hides_its_errors_from_viewers()
    {
        await using var team = await SourceTeam.StartAsync();
        team.Node.Push("volumes: ['/etc/hunter2:/host:ro']");

        var run = await team.AddAsync();

        Assert.Contains("orc stack allow shop read-path:/etc/hunter2", run.Message);
        Assert.Empty(team.Cluster.State.Stacks);
        var viewer = await team.Cluster.AsAsync("shop=viewer");
        var seen = $"{await viewer.AskAsync("GitSources/ListSources")}"
            + await viewer.AskAsync("GitSources/ReadRunLog", "'source':'shop','run':1");
        Assert.Contains("nothing was applied: (hidden)", seen);
        Assert.DoesNotContain("hunter2", seen);
        Assert.DoesNotContain("line of the", seen);
    }

    [Fact]
    public async Task A_writable_path_of_the_checkout_needs_no_permit()
    {
        await using var team = await SourceTeam.StartAsync();
        team.Node.Push("volumes: ['/srv/orc-git/shop/data:/data']");

        var run = await team.AddAsync();

        Assert.Equal("all services are up", run.Message);
    }

    [Fact]
    public async Task A_commit_parts_a_service_from_its_data_only_on_request()
    {
        await using var team = await SourceTeam.StartAsync();
        team.Node.Push("volumes: ['/srv/orc-git/shop/data:/data']");
        await team.AddAsync();
        await Wait.UntilAsync(() => team.Cluster.State.Volumes.Values.Any(v => v.Copies.Any(copy => copy.Filled)));

        team.Node.Push("volumes: ['/srv/orc-git/shop/other:/data']");
        await team.SyncAsync();
        await team.Cluster.Owner.AskAsync("GitSources/DeployFromSource", "'stack':'shop'");
        var refused = await team.AwaitRunAsync();
        await team.Cluster.Owner.AskAsync("GitSources/DeployFromSource", "'stack':'shop','force':true");

        Assert.Matches("would no longer see its data.*orc git deploy shop --accept", refused.Message);
        await Wait.UntilAsync(() => team.Applies.Count == 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_leader_in_the_middle_of_a_run_deploys_the_commit_once(bool afterApply)
    {
        await using var team = await SourceTeam.StartAsync(servers: 3);
        var stalled = new TaskCompletionSource<Func<Task>>();
        team.Node.Deploy = async (_, apply) =>
        {
            team.Node.Deploy = null;
            await (afterApply ? apply() : Task.CompletedTask);
            stalled.SetResult(apply);
            return await new TaskCompletionSource<int>().Task;
        };
        await team.Cluster.Owner.AskAsync("GitSources/AddSource", SourceTeam.Request());
        var lateApply = await stalled.Task.WaitAsync(ServerGroup.Deadline);

        await team.Cluster.Group.StopAsync(await team.Cluster.Group.LeaderAsync());
        var run = await team.AwaitRunAsync();
        await lateApply();

        Assert.Equal(GitRunState.Succeeded, run.State);
        Assert.Equal(afterApply ? 1 : 2, team.Node.Orders.OfType<DeployOrder>().Count());
        Assert.Single(await team.Cluster.AuditAsync(), r => r is { User: "git:shop", Outcome: AuditOutcome.Done });
    }

    [Fact]
    public async Task A_build_that_fails_with_another_node_is_tried_again()
    {
        await using var team = await SourceTeam.StartAsync();
        // The label keeps the steps of the source on the first node.
        var second = new Register { NodeId = "n2", Hostname = "host-n2", Description = Specs.Node(4, 4096) };
        second.Labels[BuildNodes.Label] = "false";
        var builder = await FakeAgent.RegisterAsync(team.Cluster.Group.Channel(Role.Agent, "n2"), second);
        await builder.UntilAsync(message => message.Registered is not null);
        team.Node.Deploy = async (_, _) =>
        {
            team.Node.Deploy = null;
            builder.Dispose();
            using var restarted = await FakeAgent.RegisterAsync(team.Cluster.Group.Channel(Role.Agent, "n2"), "n2");
            await restarted.UntilAsync(message => message.Registered is not null);
            return 1;
        };

        var run = await team.AddAsync();

        Assert.Equal((GitRunState.Succeeded, 2), (run.State, run.Attempts));
    }

    [Fact]
    public async Task A_build_whose_node_is_drained_waits_for_another_one()
    {
        await using var team = await SourceTeam.StartAsync();
        team.Node.Deploy = async (_, _) =>
        {
            var drain = new UpdateNodeRequest { Node = "n1", Availability = Availability.Drain };
            await team.Cluster.Owner.AskAsync("Api/UpdateNode", drain);
            return 1;
        };

        await team.Cluster.Owner.AskAsync("GitSources/AddSource", SourceTeam.Request());

        await Wait.UntilAsync(() => team.Source.Runs is [{ Attempts: 1, Login: "" }]);
        Assert.Equal(GitRunState.Queued, team.Source.Runs[0].State);
    }

    [Fact]
    public async Task A_commit_is_deployed_when_the_forge_is_back()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync();
        team.Node.Problem = new GitProblem { Message = "no answer" };
        var commit = team.Node.Push("command: [next]");

        var status = await team.Cluster.Owner.AskAsync("GitSources/SyncSource", SourceTeam.Name);
        team.Node.Problem = null;

        Assert.Equal("source shop: no answer", (string?)status["findings"]![0]!["problem"]);
        Assert.Equal(commit, (await team.SyncAsync()).Commit.Id);
        Assert.Null(team.Source.Problem);
    }

    [Fact]
    public async Task A_plan_waits_for_a_deployer()
    {
        await using var team = await SourceTeam.StartAsync();
        var planned = await team.AddAsync(request => request.Settings.NeedsApproval = true);
        const string Run = "'source':'shop','run':1";
        Assert.Equal((GitRunState.AwaitsApproval, 0), (planned.State, team.Applies.Count));

        await (await team.Cluster.AsAsync("shop=operator other=deployer")).RefusedAsync("GitSources/ApproveRun", Run);
        await (await team.Cluster.AsAsync("shop=deployer")).AskAsync("GitSources/ApproveRun", Run);

        var run = await team.AwaitRunAsync();
        Assert.Equal((GitRunState.Succeeded, "token:ci", 1), (run.State, run.ApprovedBy, team.Applies.Count));
    }

    [Fact]
    public async Task Neither_an_approval_nor_a_repair_follows_a_tag_that_has_moved()
    {
        await using var team = await SourceTeam.StartAsync();
        var (registry, owner) = (team.Cluster.Registry, team.Cluster.Owner);
        await team.AddAsync(request => request.Settings.NeedsApproval = true);
        (registry.Architectures, registry.HasMovedTag) = (["amd64"], true);

        await owner.AskAsync("GitSources/ApproveRun", "'source':'shop','run':1");
        await team.AwaitRunAsync();
        await owner.AskAsync("Api/ScaleService", "'service':'shop/web','replicas':2");
        await owner.AskAsync("GitSources/DeployFromSource", "'stack':'shop','repairs':true");
        await team.AwaitRunAsync();
        await owner.AskAsync("GitSources/ApproveRun", "'source':'shop','run':2");

        Assert.Equal(GitRunState.Succeeded, (await team.AwaitRunAsync()).State);
        var spec = team.Cluster.State.Services["shop/web"].Spec;
        Assert.Equal((1, registry.Digest), (spec.Replicas, spec.Container.ImageDigest));
        Assert.Contains(registry.IndexDigest, $"{await owner.AskAsync("Api/PlanCompose", team.Cluster.Shop())}");
    }

    [Fact]
    public async Task A_plan_for_approval_says_that_an_image_is_built()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync();
        var plan = new TaskCompletionSource<string>();
        team.Node.Deploy = async (order, _) =>
        {
            var request = new PlanStackRequest { Spec = team.Cluster.State.Stacks["shop"].Spec, Unbuilt = { "web" } };
            plan.SetResult((await team.Cluster.With(order.Token).TryAsync("Api/PlanStack", request)).Text);
            return 0;
        };
        var update = SourceTeam.Request(request => request.Settings.NeedsApproval = true);
        update.SettingsRevision = team.Source.SettingsRevision;

        await team.Cluster.Owner.AskAsync("GitSources/UpdateSource", update);
        await team.Cluster.Owner.AskAsync("GitSources/DeployFromSource", "'stack':'shop'");

        Assert.Matches("REPLACE.*image: built after the approval", await plan.Task.WaitAsync(ServerGroup.Deadline));
    }

    [Fact]
    public async Task An_apply_by_hand_is_warned_of_and_repaired_by_the_setting()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync(request => request.Settings.RepairsDrift = true);

        var answer = await team.Cluster.Owner.AskAsync("Api/ApplyCompose", team.Cluster.Shop("command: [by-hand]"));

        Assert.Contains("follows the source shop", $"{answer["warnings"]}");
        await Wait.UntilAsync(() => team.Source.Runs[^1] is { IsRepair: true, State: GitRunState.Succeeded });
        Assert.Empty(team.Cluster.State.Services["shop/web"].Spec.Container.Command);
    }
}
