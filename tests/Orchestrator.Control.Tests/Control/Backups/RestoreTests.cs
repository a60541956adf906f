using Grpc.Core;
using Orchestrator.Control;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Membership;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Backups;

[AfterGate]
public sealed class RestoreTests
{
    internal const string Password = "correct horse";

    [Fact]
    public async Task A_new_server_continues_the_cluster_of_a_backup()
    {
        await using var lost = await ServerGroup.StartAsync(3);
        var admin = new Orchestrator.Model.Api.ApiClient(lost.Channel(Role.Admin));
        var secret = new CreateSecretRequest { Name = "token", Content = Google.Protobuf.ByteString.CopyFromUtf8("x") };
        await admin.CreateSecretAsync(secret, cancellationToken: ServerGroup.Deadline);
        var before = (await lost.LeaderAsync()).Store.State;
        var backup = await BackUpAsync(lost, admin);
        Assert.NotEqual(0, (await lost.LeaderAsync()).Store.State.Cluster!.Backups.Done.Bytes);
        foreach (var server in lost.Servers.ToList())
            await lost.StopAsync(server);

        await using var group = new ServerGroup();
        var options = group.Options() with { Restore = new RestoreOptions(backup, Password) };
        var restored = await group.AddAsync(options);
        var state = restored.Store.State;
        Assert.Equal(before.Cluster!.Id, state.Cluster!.Id);
        Assert.Equal([restored.Id], state.Cluster.Servers.Select(s => s.Id));
        Assert.True(state.Revision > before.Revision, "revisions must not go back");
        Assert.Equal(before.Secrets.Keys, state.Secrets.Keys);

        // The restored cluster is like any other: it accepts changes, restarts and takes further servers.
        var client = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        secret.Name = "second";
        await client.CreateSecretAsync(secret, cancellationToken: ServerGroup.Deadline);
        await group.StopAsync(restored);
        restored = await group.AddAsync(options);
        Assert.Equal(2, restored.Store.State.Secrets.Count);
        await group.AddAsync(group.JoinOptions());
        Assert.Equal(2, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task A_restored_cluster_adopts_a_newer_replica_after_all_nodes_have_returned()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var lost = await ServerGroup.StartAsync(1);
        var admin = new Orchestrator.Model.Api.ApiClient(lost.Channel(Role.Admin));
        using var first = await FakeAgent.RegisterAsync(lost.Channel(Role.Agent, "n1"), "n1");
        await first.UntilAsync(m => m.Assignments is not null);
        var stack = Specs.Stack("shop", Specs.Service("web", 1, registry.Image));
        await admin.ApplyStackAsync(new() { Spec = stack }, cancellationToken: ServerGroup.Deadline);
        await first.UntilAsync(_ => first.Assigned.Count == 1);
        using var second = await FakeAgent.RegisterAsync(lost.Channel(Role.Agent, "n2"), "n2");
        await second.UntilAsync(m => m.Assignments is not null);
        var backup = await BackUpAsync(lost, admin);
        var replaced = first.Assigned.Values.Single();
        await lost.StopAsync(lost.Servers[0]);

        await using var group = new ServerGroup { Heartbeat = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1)) };
        var restored = await group.AddAsync(group.Options() with { Restore = new RestoreOptions(backup, Password) });
        using var newer = await FakeAgent.RegisterAsync(
            group.Channel(Role.Agent, "n2"), RegisterOf("n2"),
            new() { Replicas = { Newer(replaced), Unknown(replaced) } });
        await newer.UntilAsync(m => m.Registered is not null);
        await newer.HeartbeatAsync();
        await newer.UntilAsync(m => m.HeartbeatAck is not null);
        Assert.Empty(newer.Assigned);

        // The restored cluster waits until all agents have reported their replicas.
        using var older = await FakeAgent.RegisterAsync(
            group.Channel(Role.Agent, "n1"), RegisterOf("n1"));
        await older.UntilAsync(m => m.Registered is not null);
        await newer.UntilAsync(m => m.Assignments is { Whole: true });
        await older.UntilAsync(m => m.Assignments is { Whole: true });
        Assert.DoesNotContain(older.Assigned.Values, a => a.Desired == DesiredState.DesiredRunning);
        Assert.Equal(["newer", "unknown"], newer.Assigned.Keys.Order());
        Assert.All(newer.Assigned.Values, a => Assert.Equal(DesiredState.DesiredRunning, a.Desired));
        var state = restored.Store.State;
        Assert.Equal(state.Services["shop/web"].SpecRevision, state.Replicas["newer"].SpecRevision);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        await api.RemoveServiceAsync(new() { Service = "shop/job" }, cancellationToken: ServerGroup.Deadline);
        await newer.UntilAsync(m => m.Assignments?.Remove.Contains("unknown") == true);
    }

    [Fact]
    public async Task A_wrong_password_changes_nothing()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var backup = await BackUpAsync(group, new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin)));
        var options = group.Options() with { Restore = new RestoreOptions(backup, "wrong horse") };
        var refusal = await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(options));
        Assert.Contains("password", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("wrong horse", refusal.Message, StringComparison.Ordinal);
        await group.AddAsync(options with { Restore = new RestoreOptions(backup, Password) });
    }

    [Fact]
    public async Task A_backup_does_not_replace_a_cluster_that_still_runs()
    {
        await using var group = new ServerGroup();
        var options = await SurvivingServerTests.StartThreeAsync(group);
        var backup = await BackUpAsync(group, new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin)));
        await group.StopAsync(group.Servers[0]);
        Directory.Delete(options[0].DataDirectory, recursive: true);
        var refusal = await Assert.ThrowsAsync<ServerStartException>(
            () => group.AddAsync(options[0] with { Restore = new RestoreOptions(backup, Password) }));
        Assert.Contains("still runs and has newer data", refusal.Message, StringComparison.Ordinal);
    }

    private static Register RegisterOf(string id) => new()
    {
        NodeId = id, Hostname = $"host-{id}", Description = Specs.Node(4, 4096),
    };

    private static FoundReplica Newer(Assignment replaced) => new()
    {
        ReplicaId = "newer", ServiceId = replaced.ServiceId, Stack = replaced.Stack, Service = replaced.Service,
        Slot = replaced.Slot, Spec = replaced.Spec, Observed = new() { State = ReplicaState.Running },
    };

    private static FoundReplica Unknown(Assignment replaced)
    {
        var unknown = Newer(replaced);
        (unknown.ReplicaId, unknown.ServiceId, unknown.Service) = ("unknown", "shop/job", "job");
        return unknown;
    }

    internal static async Task<string> BackUpAsync(ServerGroup group, Orchestrator.Model.Api.ApiClient admin)
    {
        var path = group.Options().DataDirectory + ".backup";
        var request = new BackupClusterRequest { Password = Password };
        using var call = admin.BackupCluster(request, cancellationToken: ServerGroup.Deadline);
        await using var file = File.Create(path);
        await foreach (var piece in call.ResponseStream.ReadAllAsync(ServerGroup.Deadline))
            await file.WriteAsync(piece.Data.Memory, ServerGroup.Deadline);
        return path;
    }
}
