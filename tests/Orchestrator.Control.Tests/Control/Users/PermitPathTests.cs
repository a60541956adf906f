using Grpc.Core;
using Orchestrator.Control.Roles;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Tests.Control.Dispatching;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

/// <summary>Lists the paths on which a user of a stack could get what a withdrawn permit allowed. A new method must be
/// added to one of the lists. <c>SpecFieldTests</c> lists the settings that need a permit.</summary>
[AfterGate]
public sealed class PermitPathTests
{
    private const string Automatic = "automatic rollback";

    // It needs a stopped stack, so it has its test in DailyWorkTests.
    private const string StartOfStack = "Api/StartStack";

    // Any request for the service does the same, so it needs no permit.
    private const string WakeOfService = "Api/WakeService";

    // It needs a tag that has moved, so it has its test in UpdateLoopTests.
    private const string UpdateOfImage = "Api/UpdateImage";

    // It needs a generated secret, so it has its own test below.
    private const string Rotation = "Api/RotateSecret";

    // It only queues a run, whose apply is that of a deployer.
    private const string RunOfSource = "GitSources/DeployFromSource";

    // These methods start nothing. Builds and images have their own tests.
    private const string Harmless = """
        Api/PlanStack Api/PlanCompose Api/RemoveStack Api/RemoveStackPart Api/RemoveService Api/StopRun Api/StopStack
        Api/CheckCompose Api/ListBelongings Api/GetStackHome GitSources/CheckRun Api/PullImages
        DryRuns/RemoveStack DryRuns/RemoveService LocalContainers/Kill
        ProjectUploads/Upload Api/MoveVolume Api/BackupVolume Api/VerifyVolumeBackup Alerting/SetSilence
        LocalBuilds/Build LocalImages/Inspect LocalImages/Push LocalImages/Save LocalImages/ExportImage LocalImages/Join
        """;

    private static readonly (string Method, string Request)[] s_entries =
    [
        ("Api/Exec", "'start':{'replica':'web','command':['sh']}"), ("LocalContainers/Top", "'name':'web'"),
        ("LocalContainers/CopyIn", "'start':{'name':'web'}"), ("LocalContainers/CopyOut", "'name':'web'"),
        ("LocalContainers/ForwardPort", "'name':'web','port':1"),
        ("Api/StartRun", "'service':'web','spec':{'container':{'command':['sh']}}"),
    ];

    private static readonly (string Method, string Request)[] s_returns =
    [
        ("Api/RevertStack", "'stack':'shop'"), ("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_UNDO'"),
    ];

    private static readonly (string Method, string Request)[] s_starts =
    [
        ("Api/ScaleService", "'service':'web','replicas':2"), ("Api/StartRun", "'service':'web'"),
        ("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_RESTART'"),
        ("Api/SteerRollout", "'service':'web','verb':'ROLLOUT_PROMOTE'"),
    ];

    private static readonly string[] s_applies = ["Api/ApplyCompose", "Api/ApplyStack", "Api/ApplyStackPart"];

    [Fact]
    public void Each_method_that_acts_on_a_stack_is_listed() => Assert.Equal(
        MethodTable.Rows.Where(row => row is { StackOf: not null, Right: Right.Operate or Right.Deploy or Right.Shell })
            .Select(row => row.Name).Order(),
        s_entries.Concat(s_returns).Concat(s_starts).Select(path => path.Method).Union(s_applies)
            .Append(StartOfStack).Append(WakeOfService).Append(UpdateOfImage).Append(RunOfSource).Append(Rotation)
            .Concat(Harmless.Split([' ', '\n'])).Order());

    [Theory]
    [InlineData("cap_add: [SYS_ADMIN]", "")]
    [InlineData("network_mode: host", "")]
    [InlineData("volumes: [v:/v]", "volumes: {v: {name: bank_data}}")]
    [InlineData("secrets: [key]", "secrets: {key: {external: true}}")]
    [InlineData("networks: [proxy]", "networks: {proxy: {external: true}}")]
    [InlineData("dns: [127.0.0.1]", "")]
    public async Task No_path_leads_to_a_setting_without_its_permit(string keys, string rest) =>
        Assert.Empty(await FindOpenPathsAsync(keys, rest, forgetsCaller: false));

    [Fact]
    public async Task A_withdrawn_permit_starts_no_more_containers_unless_the_owner_has_applied_them()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['privileged']");
        await user.AskAsync("Api/ApplyCompose", cluster.Shop("privileged: true"));
        await user.AskAsync(s_starts[2].Method, s_starts[2].Request);

        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','deny':['privileged']");

        Assert.Empty(await TryAsync(user, s_starts));
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop("privileged: true, command: other"));
        foreach (var (method, request) in new[] { s_starts[2], s_starts[2], s_starts[0] })
            await user.AskAsync(method, request);
    }

    [Fact]
    public async Task A_rotation_replaces_no_container_whose_permit_was_withdrawn()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = await cluster.AsAsync("shop=deployer");
        var project = cluster.Shop("privileged: true, secrets: [key]", "secrets: {key: {x-orc-generate: true}}");
        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','allow':['privileged']");
        await user.AskAsync("Api/ApplyCompose", project);

        await cluster.Owner.AskAsync("Api/UpdatePolicy", "'stack':'shop','deny':['privileged']");

        Assert.Empty(await TryAsync(user, [(Rotation, "'stack':'shop','name':'key'")]));
    }

    [Fact]
    public async Task The_search_finds_a_planted_server_that_forgets_who_has_applied() =>
        Assert.Equal([Automatic], await FindOpenPathsAsync("cap_add: [SYS_ADMIN]", "", forgetsCaller: true));

    private static async Task<List<string>> FindOpenPathsAsync(string keys, string rest, bool forgetsCaller)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (user, agent) = (await cluster.AsAsync("shop=owner"), await cluster.AddNodeAsync());
        var project = cluster.Shop($"{keys}, deploy: {{update_config: {{monitor: 1ms}}}}", rest);
        await cluster.Owner.AskAsync("Api/CreateNetwork", "'network':{'name':'proxy'}");
        await cluster.Owner.AskAsync("Api/CreateSecret", "'name':'key','content':'YQ=='");
        await cluster.Owner.AskAsync("Api/ApplyCompose", project);
        await ReportAsync(
            cluster, agent, ReplicaState.Running, web => web.Rollout?.State != RolloutState.RolloutRunning);
        // An apply that leaves the service as it is needs no permit, so each one changes it.
        var changed = cluster.State.Stacks["shop"].Spec.Clone();
        changed.Services[0].Container.User = "other";
        project = cluster.Shop($"{keys}, user: other", rest);
        var spec = $"'spec':{changed}";
        // A shell cannot use the node's resolver for more than the program does.
        var open = await TryAsync(user, keys.StartsWith("dns", StringComparison.Ordinal) ? s_entries[^1..] : s_entries);
        open.AddRange(await TryAsync(user, s_applies.Select(m => (m, m == s_applies[0] ? $"{project}"[1..^1] : spec))));

        var clean = cluster.Shop("deploy: {update_config: {failure_action: rollback, order: start-first}}");
        var risks = (await user.AskAsync("Api/PlanCompose", clean))["risks"]?.AsArray() ?? [];
        clean.Accept.Add(risks.Select(risk => $"{risk!["id"]}"));
        // The change of the owner is what a server would store if it forgot the limits of its caller.
        await (forgetsCaller ? cluster.Owner : user).AskAsync("Api/ApplyCompose", clean);
        open.AddRange(await TryAsync(user, s_returns));
        await ReportAsync(cluster, agent, ReplicaState.Failed, web => web.Version == 1 || IsPaused(web));
        return IsPaused(cluster.State.Services["shop/web"]) ? open : [.. open, Automatic];
    }

    private static bool IsPaused(Service web) =>
        web.Rollout is { State: RolloutState.RolloutPaused, Message: var why } && why.Contains("orc stack allow");

    private static async Task<List<string>> TryAsync(JsonCaller user, IEnumerable<(string, string)> paths)
    {
        var open = new List<string>();
        foreach (var (method, request) in paths)
            if (await user.TryAsync(method, request) is var (status, text)
                && (status != StatusCode.PermissionDenied || !text.Contains("orc stack allow")))
                open.Add($"{method}: {text}");
        return open;
    }

    // Reports the state of the newest replica, and waits for the consequence.
    private static async Task ReportAsync(
        TeamCluster cluster, FakeAgent agent, ReplicaState state, Func<Service, bool> isDone)
    {
        Replica? Newest() => cluster.State.Replicas.Values.FirstOrDefault(replica =>
            replica.IsPlaced() && replica.SpecRevision == cluster.State.Services["shop/web"].SpecRevision);
        await Wait.UntilAsync(async () =>
        {
            await agent.ReportAsync(ReplicaState.Shutdown, cluster.State.Replicas.Values
                .Where(old => old.IsLive() && old.Desired == DesiredState.DesiredShutdown).Select(old => old.Id));
            return Newest() is not null;
        });
        await agent.ReportAsync(state, Newest()!.Id);
        await Wait.UntilAsync(() => isDone(cluster.State.Services["shop/web"]));
    }
}
