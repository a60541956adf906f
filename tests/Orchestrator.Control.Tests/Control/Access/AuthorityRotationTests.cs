using Grpc.Core;
using Orchestrator.Control.Backups;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Control.Users;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Access;

[AfterGate]
public sealed class AuthorityRotationTests
{
    [Fact]
    public async Task After_a_rotation_every_server_refuses_the_old_key_in_every_method_and_ends_its_streams()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var (old, admin) = (group.Authority, new Administrator(group));
        await admin.AdvanceAsync();
        Credentials Forged(Role role) => Trusting(admin.Identity, old.Issue(role, "thief", DateTimeOffset.UtcNow));
        Credentials[] forged = [Forged(Role.Admin), Forged(Role.Agent), Forged(Role.Server)];
        // Connections with the old key cannot be made again. A channel to a single server keeps its connections.
        var channels = group.Servers.SelectMany(server => forged.Select(key => group.Channel(key, server))).ToList();
        foreach (var channel in channels)
            await OpenConnectionsAsync(channel);
        using var watch = new Orchestrator.Model.Api.ApiClient(channels[0])
            .WatchStack(new() { Stack = "none" }, cancellationToken: ServerGroup.Deadline);
        Assert.True(await watch.ResponseStream.MoveNext(ServerGroup.Deadline));

        await admin.AdvanceAsync();
        await admin.AdvanceAsync();

        var ended = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            while (await watch.ResponseStream.MoveNext(ServerGroup.Deadline))
                continue;
        });
        Assert.False(ServerGroup.Deadline.IsCancellationRequested, ended.Message);
        foreach (var channel in channels)
            foreach (var method in RawCalls.Methods.Where(m => m.Name != "GetAuthority"))
                Assert.Equal(StatusCode.Unauthenticated, (await RawCalls.CallAsync(channel, method)).StatusCode);
        using var fresh = new ServerChannel([group.Servers[0].ApiAddress], forged[0]) { Patience = TimeSpan.Zero };
        Assert.NotEqual(StatusCode.OK, (await RawCalls.CallAsync(fresh, Method("GetAuthority"))).StatusCode);
        Assert.DoesNotContain(old.KeyPem[40..80], group.Servers[0].Store.State.Cluster!.ToString());
        foreach (var server in group.Servers)
        {
            var call = await RawCalls.CallAsync(group.Channel(admin.Identity.Current, server), Method("ListStacks"));
            Assert.Equal(StatusCode.OK, call.StatusCode);
        }
    }

    [Fact]
    public async Task The_end_of_the_old_CA_ends_tokens_sessions_and_invitations()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (token, admin) = (await cluster.CreateTokenAsync("owner"), new Administrator(cluster.Group));
        var (session, _) = await LoginTests.EnrolAsync(cluster);
        var invitation = (await cluster.Owner.AskAsync("Accounts/InviteUser", "'name':'sam'"))["invitation"];

        for (var step = 0; step < 3; step++)
            await admin.AdvanceAsync();

        const StatusCode Refused = StatusCode.Unauthenticated;
        Assert.Contains("orc token rotate", await cluster.With(token).RefusedAsync("Api/ListStacks", "", Refused));
        await cluster.With(session).RefusedAsync("Api/ListStacks", "", Refused);
        await cluster.Stranger.RefusedAsync("Auth/ReadInvitation", $"'invitation':'{invitation}'", Refused);
        var owner = new JsonCaller(cluster.Group.Channel(admin.Identity.Current));
        var rotated = await owner.AskAsync("Accounts/RotateToken", "'name':'ci'");
        await cluster.With($"{rotated["token"]}").AskAsync("Api/ListStacks");
    }

    [Fact]
    public async Task Servers_join_and_restart_in_every_phase_and_old_tokens_end_at_the_switch()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var (admin, third) = (new Administrator(group), group.JoinOptions());
        Assert.True(JoinToken.TryParse(group.Servers[0].AgentToken, out var oldToken, out _));
        await admin.AdvanceAsync();
        var server = await group.AddAsync(third);
        var early = (await JoinAsync(group, oldToken)).Credentials;
        await admin.AwaitServersAsync();
        for (var step = 2; step <= 6; step++)
        {
            await admin.AdvanceAsync();
            await group.StopAsync(server);
            server = await group.AddAsync(third);
            await admin.AwaitServersAsync();
            using var channel = new ServerChannel([server.ApiAddress], early) { Patience = TimeSpan.Zero };
            var call = await RawCalls.CallAsync(channel, Method("GetAuthority"));
            Assert.Equal(step < 5, call.StatusCode == StatusCode.OK);
        }

        var context = AdminContext.Load(Path.Combine(third.DataDirectory, "admin.json")).ToCredentials();
        var listed = await RawCalls.CallAsync(group.Channel(context), Method("ListStacks"));
        Assert.Equal(StatusCode.OK, listed.StatusCode);
        var refusal = await Assert.ThrowsAsync<JoinException>(() => JoinAsync(group, oldToken));
        Assert.Contains("former CA", refusal.Message, StringComparison.Ordinal);
        Assert.True(JoinToken.TryParse(group.Servers[0].AgentToken, out var newToken, out _));
        Assert.Equal(6, (await JoinAsync(group, newToken)).Credentials.Trusted.Step);
    }

    [Fact]
    public async Task The_switch_waits_for_nodes_unless_forced_and_always_for_servers()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var (admin, third) = (new Administrator(group), group.JoinOptions());
        var server = await group.AddAsync(third);
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "node1"), "node1");
        await agent.UntilAsync(m => m.Registered is not null);
        await admin.AdvanceAsync();

        var node = await Assert.ThrowsAsync<RpcException>(() => admin.AdvanceAsync());
        Assert.Contains("node host-node1", node.Status.Detail, StringComparison.Ordinal);
        await group.StopAsync(server);
        var down = await Assert.ThrowsAsync<RpcException>(() => admin.AdvanceAsync(force: true));
        Assert.Contains($"server {third.Hostname}", down.Status.Detail, StringComparison.Ordinal);
        await group.AddAsync(third);
        await admin.AwaitServersAsync();
        Assert.Equal(RotationPhase.RotationSwitched, (await admin.AdvanceAsync(force: true)).Phase);
        var repeated = await admin.Access.AdvanceAuthorityAsync(
            new() { FromStep = 1, Force = true }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal(RotationPhase.RotationSwitched, repeated.Phase);
    }

    [Fact]
    public async Task A_rotation_makes_a_backup_due_from_which_a_server_continues_with_both_CAs()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var admin = new Administrator(group);
        var place = Directory.CreateDirectory(group.Options().DataDirectory).FullName;
        var request = new ScheduleBackupsRequest
        {
            Password = "correct horse", Plan = new() { Place = place, Schedule = "@weekly", Keep = 1 },
        };
        await new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin))
            .ScheduleBackupsAsync(request, cancellationToken: ServerGroup.Deadline);
        await admin.AdvanceAsync();

        var store = group.Servers[0].Store;
        for (var state = store.State; state.Cluster!.Backups.Done.AuthorityStep != 1;)
            state = await store.WaitForRevisionAfterAsync(state.Revision, ServerGroup.Deadline);
        Assert.NotEqual(0, BackupTimes.NextMs(store.State.Cluster!.Backups));
        await using var other = new ServerGroup();
        await other.AddAsync(other.Options() with { Restore = new RestoreOptions(place, request.Password) });
        await new JsonCaller(other.Channel(Role.Admin)).AskAsync("Accounts/AdoptAccess", "'names':['context:admin']");
        var call = await RawCalls.CallAsync(other.Channel(admin.Identity.Current), Method("ListStacks"));
        Assert.Equal(StatusCode.OK, call.StatusCode);
    }

    private static Google.Protobuf.Reflection.MethodDescriptor Method(string name) =>
        RawCalls.Methods.Single(m => m.Name == name);

    // A session has a connection of its own. The server refuses one that ends without a message.
    private static async Task OpenConnectionsAsync(ServerChannel channel)
    {
        await new Joining.JoiningClient(channel).GetAuthorityAsync(new(), cancellationToken: ServerGroup.Deadline);
        using var session = new Dispatcher.DispatcherClient(channel).Session(cancellationToken: ServerGroup.Deadline);
        await session.RequestStream.CompleteAsync();
        await Record.ExceptionAsync(() => session.ResponseStream.MoveNext(ServerGroup.Deadline));
    }

    private static Task<Joined> JoinAsync(ServerGroup group, JoinToken token) =>
        Joiner.JoinAsync([.. group.Servers.Select(s => s.ApiAddress)], token, "new", ServerGroup.Deadline);

    private static Credentials Trusting(Identity other, Credentials own) =>
        Credentials.FromPem(other.Current.AuthorityPem, own.CertificatePem, own.KeyPem);

    /// <summary>Takes the steps as <c>orc</c> does, and renews its own certificate after each.</summary>
    private sealed class Administrator(ServerGroup group)
    {
        public Identity Identity { get; } = new(group.Credentials(Role.Admin, "admin"));

        public ClusterAccess.ClusterAccessClient Access => new(group.Channel(Identity.Current));

        public async Task<AuthorityStatus> AdvanceAsync(bool force = false)
        {
            var request = new AdvanceAuthorityRequest { FromStep = Identity.Current.Trusted.Step, Force = force };
            var status = await Access.AdvanceAuthorityAsync(request, cancellationToken: ServerGroup.Deadline);
            await AwaitServersAsync();
            await new CertificateRenewal(Identity, group.Channel(Identity.Current), TimeProvider.System)
                .RenewAsync(ServerGroup.Deadline);
            return status;
        }

        public async Task AwaitServersAsync()
        {
            await Wait.UntilAsync(async () =>
                !(await Access.GetAuthorityStatusAsync(new(), cancellationToken: ServerGroup.Deadline)).Behind
                .Any(holder => holder.Kind == CredentialKind.CredentialServer));
        }
    }
}
