using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Stacks;

[AfterGate]
public sealed class RunsTests
{
    [Fact]
    public async Task A_schedule_gets_the_rules_of_its_time_zone_and_an_unknown_zone_is_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.ApplyStackAsync(new() { Spec = Stack("Europe/Berlin") }, cancellationToken: ServerGroup.Deadline);
        var job = Assert.Single(group.Servers[0].Store.State.Services.Values);
        Assert.Equal((3600, 3600), (job.Spec.Job.Cron.Zone.FirstOffsetS, job.Spec.Job.Cron.Zone.OffsetsS[1]));
        Assert.True(job.Cron.NextMs > job.Cron.DecidedMs);

        foreach (var zone in new[] { "Europe/Berln", "../../etc/passwd", "/etc/localtime" })
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.ApplyStackAsync(new() { Spec = Stack(zone) }, cancellationToken: ServerGroup.Deadline));
            Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
            Assert.Contains($"service backup: x-orc-cron time_zone '{zone}' is not known", refusal.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_run_is_begun_once_watched_and_stopped()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.ApplyStackAsync(new() { Spec = Stack("") }, cancellationToken: ServerGroup.Deadline);
        var request = new StartRunRequest { Service = "backup", RequestId = "0123456789" };
        var run = (await api.StartRunAsync(request, cancellationToken: ServerGroup.Deadline)).Run;
        Assert.Equal(("shop/backup@r012345", run), (run, (await api.StartRunAsync(request, cancellationToken: ServerGroup.Deadline)).Run));

        using var watch = api.WatchRun(new() { Run = run }, cancellationToken: ServerGroup.Deadline);
        Assert.True(await watch.ResponseStream.MoveNext(ServerGroup.Deadline));
        await api.StopRunAsync(new() { Run = run }, cancellationToken: ServerGroup.Deadline);
        Service? last = null;
        while (await watch.ResponseStream.MoveNext(ServerGroup.Deadline))
            last = watch.ResponseStream.Current.Run;
        Assert.Equal(RunState.RunStopped, last?.Run.State);
    }

    [Fact]
    public async Task A_run_with_a_template_that_no_agent_can_fill_in_is_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var spec = Specs.Service("box").With(s => s.Container.Hostname = "{{.Node.Name}}");
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await api.StartRunAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline));
        Assert.Equal(StatusCode.InvalidArgument, refusal.StatusCode);
        Assert.Contains("service box: hostname: ", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_replica_of_a_run_is_found_by_the_name_that_the_run_was_given()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        await api.ApplyStackAsync(new() { Spec = Specs.Stack("shop", Specs.Service("web", 2).With(s => s.Container.PullPolicy = "never")) }, cancellationToken: ServerGroup.Deadline);
        var spec = Specs.Service("box").With(s => (s.Restart, s.Container.PullPolicy) = (new RestartPolicy { Condition = RestartCondition.None }, "never"));
        var run = (await api.StartRunAsync(new() { Spec = spec, RequestId = "0123456789" }, cancellationToken: ServerGroup.Deadline)).Run;
        var store = group.Servers[0].Store;
        while (store.State.Replicas.Count < 3)
            await store.WaitForRevisionAfterAsync(store.State.Revision, ServerGroup.Deadline);

        Assert.Equal(("run/box@r012345", 1), (Lookup.Replica(store.State, run).ServiceId, Lookup.Replica(store.State, run).Slot));
        Assert.Contains(
            "has 2 replicas; choose one, such as web.1",
            Assert.Throws<RpcException>(() => Lookup.Replica(store.State, "web")).Status.Detail,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_of_a_service_runs_as_that_would_without_its_ports()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var web = Specs.Service("web", 5, "nowhere.invalid/web:1").With(s =>
        {
            (s.Container.PullPolicy, s.Container.User) = ("never", "www");
            s.Container.Environment["A"] = "1";
            s.Container.Command.Add("serve");
            s.Ports.Add(new PortSpec { Target = 80, Published = 8080 });
        });
        await api.ApplyStackAsync(new() { Spec = Specs.Stack("shop", web) }, cancellationToken: ServerGroup.Deadline);
        var own = new ServiceSpec { Container = new() { Command = { "migrate" }, CommandSet = true, Environment = { ["B"] = "2" } }, Restart = new() { Condition = RestartCondition.None } };
        var run = (await api.StartRunAsync(new() { Service = "shop/web", Spec = own }, cancellationToken: ServerGroup.Deadline)).Run;
        var spec = group.Servers[0].Store.State.Services[run].Spec;
        Assert.Equal((1, 0, "migrate", "www", 2), (spec.Replicas, spec.Ports.Count, Assert.Single(spec.Container.Command), spec.Container.User, spec.Container.Environment.Count));
        Assert.Equal("default", Assert.Single(spec.Networks).Network);

        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await api.StartRunAsync(new() { Service = "shop/web" }, cancellationToken: ServerGroup.Deadline));
        Assert.Contains("is no job; orc run --service shop/web", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_by_hand_does_not_overlap_another()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var (api, request) = (new ApiClient(group.Channel(Role.Admin)), new StartRunRequest { Service = "backup" });
        await api.ApplyStackAsync(new() { Spec = Stack("") }, cancellationToken: ServerGroup.Deadline);

        var first = await api.StartRunAsync(request, cancellationToken: ServerGroup.Deadline);
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await api.StartRunAsync(request, cancellationToken: ServerGroup.Deadline));

        Assert.Contains($"{first.Run} has not ended", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_in_the_environment_of_a_service_does_not_take_its_route()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var web = Specs.Service("web", 1, "nowhere.invalid/web:1").With(spec => spec.Container.PullPolicy = "never");
        var apply = new ApplyStackRequest { Spec = Specs.Stack("shop", web.Route("shop.test")) };
        await api.ApplyStackAsync(apply, cancellationToken: ServerGroup.Deadline);
        var run = new StartRunRequest { Service = "shop/web", Spec = new ServiceSpec { Container = new() } };
        await api.StartRunAsync(run, cancellationToken: ServerGroup.Deadline);

        var again = await api.ApplyStackAsync(apply, cancellationToken: ServerGroup.Deadline);

        Assert.All(again.Actions, action => Assert.Equal(PlannedVerb.Unchanged, action.Verb));
    }

    private static StackSpec Stack(string zone) => Specs.Stack("shop", Specs.Service("backup", 1, "nowhere.invalid/tool:1").With(s =>
    {
        s.Container.PullPolicy = "never";
        s.Job = new() { Cron = new() { Schedule = "0 3 * * *", TimeZone = zone } };
    }));
}
