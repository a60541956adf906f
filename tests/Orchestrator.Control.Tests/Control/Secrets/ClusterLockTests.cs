using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Backups;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Secrets;

/// <summary>Tests the cluster's lock with real servers in this process, which are stopped and started again.</summary>
[AfterGate]
public sealed class ClusterLockTests
{
    private const string Value = "correct horse battery staple";

    [Fact]
    public async Task A_server_that_starts_again_reads_no_secrets_until_the_key_is_typed_and_does_all_else()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.AddAsync(options);
        await MakeConfigAsync(group, "motd");
        var key = (await Api(group).LockClusterAsync(new(), cancellationToken: ServerGroup.Deadline)).UnlockKey;
        Assert.False(File.Exists(KeyFile(options)));
        Assert.Equal(Value, await ReadConfigAsync(group));

        await RestartAsync(group, options);
        await AwaitStateAsync(group, c => c.Servers.All(s => s.Locked));
        Assert.Contains("orc cluster unlock", await RefusalAsync(() => ReadConfigAsync(group)), StringComparison.Ordinal);
        Assert.Contains("orc cluster unlock", await RefusalAsync(() => MakeConfigAsync(group, "other")), StringComparison.Ordinal);
        Assert.Contains("orc cluster unlock", await RefusalAsync(() => LockAsync(group, LockVerb.LockOff)), StringComparison.Ordinal);
        await Api(group).ApplyStackAsync(new() { Spec = Specs.Stack("shop", Specs.Service("web").With(s => s.Container.PullPolicy = "never")) }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal(["server1"], (await Api(group).ListNodesAsync(new(), cancellationToken: ServerGroup.Deadline)).LockedServers);

        Assert.Contains("not the unlock key", await RefusalAsync(() => UnlockAsync(group, UnlockKey.Create().ToString())), StringComparison.Ordinal);
        Assert.Equal(["server1"], (await UnlockAsync(group, key)).Unlocked);
        Assert.Equal(Value, await ReadConfigAsync(group));
        await AwaitStateAsync(group, c => !c.Servers.Any(s => s.Locked));
        Assert.False(File.Exists(KeyFile(options)));
    }

    [Fact]
    public async Task An_unlock_key_is_replaced_and_the_lock_taken_off_by_whoever_has_the_key_in_memory()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        await group.AddAsync(options);
        await MakeConfigAsync(group, "motd");
        Assert.Contains("not locked", await RefusalAsync(() => LockAsync(group, LockVerb.LockRotate)), StringComparison.Ordinal);
        var first = await LockAsync(group, LockVerb.LockOn);
        Assert.Contains("--rotate", await RefusalAsync(() => LockAsync(group, LockVerb.LockOn)), StringComparison.Ordinal);
        var second = await LockAsync(group, LockVerb.LockRotate);
        Assert.False(File.Exists(KeyFile(options)));
        await RestartAsync(group, options);
        Assert.Contains("replaced", await RefusalAsync(() => UnlockAsync(group, first.UnlockKey)), StringComparison.Ordinal);
        await UnlockAsync(group, second.UnlockKey);

        Assert.Equal("", (await LockAsync(group, LockVerb.LockOff)).UnlockKey);
        Assert.True(File.Exists(KeyFile(options)));
        await RestartAsync(group, options);
        Assert.Equal(Value, await ReadConfigAsync(group));
    }

    [Fact]
    public async Task Replicas_get_their_secrets_from_a_locked_leader_as_long_as_another_server_is_unlocked()
    {
        await using var group = new ServerGroup();
        ServerOptions[] options = [group.Options(), null!];
        await group.AddAsync(options[0]);
        await group.AddAsync(options[1] = group.JoinOptions());
        var replica = await RunWithSecretAsync(group);
        var locked = await LockAsync(group, LockVerb.LockOn);
        var key = locked.UnlockKey;
        Assert.Empty(locked.Missed);
        Assert.DoesNotContain(options, o => File.Exists(KeyFile(o)));
        foreach (var server in group.Servers.ToList())
            await group.StopAsync(server);
        foreach (var o in options)
            await group.AddAsync(o with { Join = [], Token = null });
        await AwaitStateAsync(group, c => c.Servers.All(s => s.Locked));
        var agent = new Dispatcher.DispatcherClient(group.Channel(Role.Agent, "n1"));
        Assert.Contains("orc cluster unlock", await RefusalAsync(async () => await agent.GetSecretsAsync(new() { ReplicaId = replica }, cancellationToken: ServerGroup.Deadline)), StringComparison.Ordinal);

        var leader = await group.LeaderAsync();
        var follower = group.Servers.Single(s => s != leader);
        Assert.True(UnlockKey.TryParse(key, out var unlockKey));
        var dataKey = unlockKey.Unlock(leader.Store.State.Cluster!.LockedKey.Span)!;
        await new Orchestrator.Model.Membership.MembershipClient(group.Channel(Role.Server, leader.Id, follower))
            .PutDataKeyAsync(new() { DataKey = ByteString.CopyFrom(dataKey.ToBytes()) }, cancellationToken: ServerGroup.Deadline);
        await AwaitStateAsync(group, c => c.Servers.Count(s => s.Locked) == 1);

        Assert.Equal(Value, Assert.Single((await agent.GetSecretsAsync(new() { ReplicaId = replica }, cancellationToken: ServerGroup.Deadline)).Secrets).Content.ToStringUtf8());
        // The unlocked server also gives these answers. They differ from those of a server without a leader.
        Assert.Equal("", (await agent.GetLoginAsync(new() { Registry = "registry.example.org" }, cancellationToken: ServerGroup.Deadline)).Username);
        Assert.Empty((await agent.GetCertificatesAsync(new(), cancellationToken: ServerGroup.Deadline)).Secrets);

        // A node also gets its secrets if it has a new certificate, after an earlier one was revoked.
        await new ClusterAccess.ClusterAccessClient(group.Channel(Role.Admin)).RevokeAsync(
            new() { Kind = CredentialKind.CredentialAgent, Name = "n1" }, cancellationToken: ServerGroup.Deadline);
        await follower.Store.WaitForRevisionAfterAsync(leader.Store.State.Revision - 1, ServerGroup.Deadline);
        var mark = leader.Store.State.Access.MarkOf(CredentialKind.CredentialAgent, "n1");
        var renewed = group.Authority.Issue(Role.Agent, "n1", DateTimeOffset.UtcNow, mark: mark);
        agent = new Dispatcher.DispatcherClient(group.Channel(renewed));
        var request = new GetSecretsRequest { ReplicaId = replica };
        Assert.Single((await agent.GetSecretsAsync(request, cancellationToken: ServerGroup.Deadline)).Secrets);
    }

    [Fact]
    public async Task The_lock_names_the_servers_that_have_not_confirmed_it()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var follower = group.Servers.First(s => !s.Store.IsLeader);
        var name = follower.Store.State.Cluster!.Servers.Single(s => s.Id == follower.Id).Hostname;
        await group.StopAsync(follower);
        Assert.StartsWith($"{name}: ", Assert.Single((await LockAsync(group, LockVerb.LockOn)).Missed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_that_an_earlier_version_began_gets_a_key_and_takes_servers_and_secrets()
    {
        await using var group = new ServerGroup();
        var options = group.Options();
        var server = await group.AddAsync(options);
        var older = server.Store.State.Cluster!.Clone();
        older.DataKeyId = "";
        await group.StopAsync(server);
        File.Delete(KeyFile(options));
        server = await group.AddAsync(options);
        await server.Store.WaitForLeadershipAsync(ServerGroup.Deadline);
        await server.Store.ProposeAsync(new Change { Operations = { new Operation { PutCluster = older } } }, ServerGroup.Deadline);
        await AwaitStateAsync(group, c => c.DataKeyId.Length > 0);

        await MakeConfigAsync(group, "motd");
        await group.AddAsync(group.JoinOptions());
        await group.AddAsync(group.JoinOptions());
        await group.StopAsync(await group.LeaderAsync());
        await group.LeaderAsync();
        Assert.Equal(Value, await ReadConfigAsync(group));
    }

    private static ApiClient Api(ServerGroup group) => new(group.Channel(Role.Admin));

    private static string KeyFile(ServerOptions options) => Path.Combine(options.DataDirectory, "server", "data.key");

    private static async Task RestartAsync(ServerGroup group, ServerOptions options)
    {
        await group.StopAsync(group.Servers.Single(s => s.ApiAddress.EndsWith($":{options.ApiPort}", StringComparison.Ordinal)));
        await group.AddAsync(options with { Join = [], Token = null });
    }

    private static async Task MakeConfigAsync(ServerGroup group, string name) => await Api(group).CreateSecretAsync(
        new() { Kind = SecretKind.Config, Name = name, Content = ByteString.CopyFromUtf8(Value) }, cancellationToken: ServerGroup.Deadline);

    private static async Task<string> ReadConfigAsync(ServerGroup group) => Assert.Single(
        (await Api(group).ListSecretsAsync(new() { Kind = SecretKind.Config, Name = "motd" }, cancellationToken: ServerGroup.Deadline)).Secrets).Content.ToStringUtf8();

    /// <returns>The id of a replica on n1 that uses a secret.</returns>
    private static async Task<string> RunWithSecretAsync(ServerGroup group)
    {
        var store = (await group.LeaderAsync()).Store;
        var put = new Operation { PutNode = new PutNode { Id = "n1", Hostname = "n1", Description = Specs.Node(4, 4096) } };
        await store.ProposeAsync(new Change { Operations = { put, new Operation { SetNodeStatus = new() { NodeId = "n1", Status = NodeStatus.NodeReady } } } }, ServerGroup.Deadline);
        var spec = Specs.Stack("shop", Specs.Service("web").With(s => s.Container.PullPolicy = "never")).WithSecret("web", "key", "")
            .With(s => s.Secrets[0].Content = ByteString.CopyFromUtf8(Value));
        await Api(group).ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);
        while (store.State.Replicas.Values.All(r => r.NodeId != "n1"))
            await store.WaitForRevisionAfterAsync(store.State.Revision, ServerGroup.Deadline);
        return store.State.Replicas.Values.First(r => r.NodeId == "n1").Id;
    }

    private static async Task<LockClusterResponse> LockAsync(ServerGroup group, LockVerb verb) =>
        await Api(group).LockClusterAsync(new() { Verb = verb }, cancellationToken: ServerGroup.Deadline);

    private static async Task<UnlockClusterResponse> UnlockAsync(ServerGroup group, string key) =>
        await Api(group).UnlockClusterAsync(new() { UnlockKey = key }, cancellationToken: ServerGroup.Deadline);

    private static async Task<string> RefusalAsync(Func<Task> call) => (await Assert.ThrowsAsync<RpcException>(call)).Status.Detail;

    private static async Task AwaitStateAsync(ServerGroup group, Func<Cluster, bool> condition)
    {
        var store = group.Servers[0].Store;
        while (store.State.Cluster is not { } cluster || !condition(cluster))
            await store.WaitForRevisionAfterAsync(store.State.Revision, ServerGroup.Deadline);
    }
}
