using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Access;

/// <summary>Tests that all servers refuse a revoked certificate, for each gRPC method.</summary>
[AfterGate]
public sealed class RevocationTests
{
    [Fact]
    public async Task A_barred_caller_of_each_role_is_refused_by_every_server_in_every_method()
    {
        await using var group = await ServerGroup.StartAsync(3);
        using var agent = await RegisterAsync(group, group.Credentials(Role.Agent, "node1"));
        var admin = await ContextAsync(group, "alice");
        var former = group.Authority.Issue(Role.Agent, "node1", DateTimeOffset.UtcNow, TimeSpan.FromDays(-1));
        var leader = await group.LeaderAsync();
        var server = group.Servers.First(s => s != leader);
        var serverCredentials = group.Credentials(Role.Server, server.Id);
        await RevokeAsync(group, CredentialKind.CredentialAdmin, "alice");
        await RevokeAsync(group, CredentialKind.CredentialAgent, "host-node1");
        await RevokeAsync(group, CredentialKind.CredentialServer, server.Id);
        await group.StopAsync(server);
        var revision = leader.Store.State.Revision;
        await Wait.UntilAsync(() => group.Servers.All(s => s.Store.State.Revision >= revision));

        Assert.True(RawCalls.Methods.Count > 80);
        foreach (var credentials in new[] { admin, group.Credentials(Role.Agent, "node1"), former, serverCredentials })
            foreach (var asked in group.Servers)
            {
                var channel = group.Channel(credentials, asked);
                foreach (var method in RawCalls.Methods)
                    await AssertRefusedAsync(channel, method);
            }
    }

    [Fact, Trait(Goal.Bench, Goal.Recovery)]
    public async Task The_open_streams_of_a_barred_caller_end_at_every_server()
    {
        // The silent agent must lose its stream by the revocation, and not because it counts as down.
        await using var group = await ServerGroup.StartAsync(3, new(TimeSpan.FromSeconds(1), TimeSpan.FromHours(1)));
        await ContextAsync(group, "alice");
        var streams = new List<Task>();
        foreach (var server in group.Servers)
        {
            var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin, "alice", server));
            var watch = api.WatchStack(new() { Stack = "none" }, cancellationToken: ServerGroup.Deadline);
            Assert.True(await watch.ResponseStream.MoveNext(ServerGroup.Deadline));
            streams.Add(EndAsync(watch));
        }
        using var agent = await RegisterAsync(group, group.Credentials(Role.Agent, "node1"));
        streams.Add(agent.UntilAsync(_ => false));
        using var other = await RegisterAsync(group, group.Credentials(Role.Agent, "node2"));
        var kept = other.UntilAsync(_ => false);

        await RevokeAsync(group, CredentialKind.CredentialAdmin, "alice");
        await RevokeAsync(group, CredentialKind.CredentialAgent, "node1");

        var took = await Wait.UntilAsync(
            "the end of all streams", () => Task.FromResult(streams.TrueForAll(s => s.IsCompleted)));
        Goal.Report("the streams of a revoked caller end", took, 1);
        Assert.DoesNotContain(streams, s => s.IsCompletedSuccessfully);
        Assert.False(kept.IsCompleted);
    }

    [Fact]
    public async Task An_administrator_cannot_bar_itself_by_accident_and_a_server_always_has_a_valid_context()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var options = group.Options();
        var server = await group.AddAsync(options);
        var path = Path.Combine(options.DataDirectory, "admin.json");
        var before = AdminContext.Load(path).ToCredentials();
        var access = new ClusterAccess.ClusterAccessClient(group.Channel(before, server));
        var request = new RevokeRequest { Kind = CredentialKind.CredentialAdmin, Name = "admin" };

        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await access.RevokeAsync(request, cancellationToken: ServerGroup.Deadline));
        Assert.Contains("your context file stops working", refusal.Status.Detail, StringComparison.Ordinal);
        request.Force = true;
        await access.RevokeAsync(request, cancellationToken: ServerGroup.Deadline);

        await Wait.UntilAsync(() => AdminContext.Load(path).Certificate != before.CertificatePem);
        Assert.Equal(StatusCode.Unauthenticated, (await ListAsync(group.Channel(before, server))).StatusCode);
        var after = AdminContext.Load(path).ToCredentials();
        Assert.Equal(StatusCode.OK, (await ListAsync(group.Channel(after, server))).StatusCode);
    }

    [Fact]
    public async Task A_removed_node_cannot_use_its_certificate_but_joins_again_as_the_same_node_by_a_token()
    {
        var heartbeat = new HeartbeatRule(TimeSpan.FromMilliseconds(500), TimeSpan.FromMilliseconds(300));
        await using var group = await ServerGroup.StartAsync(1, heartbeat);
        var credentials = group.Credentials(Role.Agent, "node1");
        (await RegisterAsync(group, credentials)).Dispose();
        await RemoveNodeAsync(group, "node1");

        var refusal = await Assert.ThrowsAsync<RpcException>(() => RegisterAsync(group, credentials));
        Assert.Equal(StatusCode.Unauthenticated, refusal.StatusCode);
        Assert.StartsWith(
            "node node1 is not in the cluster: it was removed on", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.True(JoinToken.TryParse(group.Servers[0].AgentToken, out var token, out _));
        var joined = await JoinAsync(group, token, credentials);

        Assert.Equal("node1", joined.Credentials.Id);
        using var agent = await RegisterAsync(group, joined.Credentials);
        await Assert.ThrowsAsync<RpcException>(() => RegisterAsync(group, credentials));
    }

    [Fact]
    public async Task A_barred_machine_does_not_return_by_the_token_in_its_settings()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var credentials = group.Credentials(Role.Agent, "node1");
        (await RegisterAsync(group, credentials)).Dispose();
        await RevokeAsync(group, CredentialKind.CredentialAgent, "node1");
        Assert.True(JoinToken.TryParse(group.Servers[0].AgentToken, out var token, out _));

        var refusal = await Assert.ThrowsAsync<JoinException>(() => JoinAsync(group, token, credentials));

        Assert.Contains("run `orcd leave --force` on it", refusal.Message, StringComparison.Ordinal);
        Assert.NotEqual("node1", (await JoinAsync(group, token, null)).Credentials.Id);
    }

    [Fact]
    public async Task A_context_does_not_live_longer_by_a_renewal()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var identity = new Identity(await ContextAsync(group, "alice"));
        var end = identity.Current.Certificate.NotAfter;
        await new CertificateRenewal(identity, group.Channel(identity.Current), TimeProvider.System)
            .RenewAsync(ServerGroup.Deadline);
        Assert.InRange(identity.Current.Certificate.NotAfter, end.AddSeconds(-1), end);
    }

    [Fact]
    public async Task A_single_certificate_is_barred_and_others_of_the_same_name_are_not()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var (first, second) = (await ContextAsync(group, "alice"), await ContextAsync(group, "alice"));
        await RevokeAsync(group, CredentialKind.CredentialCertificate, first.Certificate.SerialNumber);
        Assert.Equal(StatusCode.Unauthenticated, (await ListAsync(group.Channel(first))).StatusCode);
        Assert.Equal(StatusCode.OK, (await ListAsync(group.Channel(second))).StatusCode);
    }

    [Fact]
    public async Task A_barred_server_that_still_runs_sends_its_clients_to_the_others()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var leader = await group.LeaderAsync();
        var server = group.Servers.First(s => s != leader);
        var method = RawCalls.Methods.Single(m => m.FullName == "orchestrator.v1.Api.GetClusterInfo");
        var admin = group.Credentials(Role.Admin, "admin");
        using var alone = new ServerChannel([server.ApiAddress], admin) { Patience = TimeSpan.Zero };
        await RevokeAsync(group, CredentialKind.CredentialServer, server.Id);

        await Wait.UntilAsync(async () => await RawCalls.CallAsync(alone, method) is not { StatusCode: StatusCode.OK });

        var refusal = await RawCalls.CallAsync(alone, method);
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.Contains($"the certificate of server {server.Id} was revoked", refusal.Detail, StringComparison.Ordinal);
        var both = group.Channel(admin, server, leader);
        Assert.Equal(StatusCode.OK, (await RawCalls.CallAsync(both, method)).StatusCode);
    }

    [Fact]
    public async Task The_leader_and_unknown_names_cannot_be_revoked()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var leader = await group.LeaderAsync();
        foreach (var (kind, name, words) in new[]
        {
            (CredentialKind.CredentialServer, leader.Id, "is the leader, so it cannot be removed; restart it"),
            (CredentialKind.CredentialServer, "server9", "there is no server 'server9'"),
            (CredentialKind.CredentialAdmin, "alcie", "there is no administrator 'alcie'"),
            (CredentialKind.CredentialAgent, "node9", "there is no node 'node9'"),
        })
        {
            var refusal = await Assert.ThrowsAsync<RpcException>(() => RevokeAsync(group, kind, name));
            Assert.Contains(words, refusal.Status.Detail, StringComparison.Ordinal);
        }
    }

    private static async Task AssertRefusedAsync(ServerChannel channel, MethodDescriptor method)
    {
        // Everybody may read the public certificate of the CA, because a machine needs it before it can join.
        if (method.FullName == "orchestrator.v1.Joining.GetAuthority")
            return;
        foreach (var headers in new Metadata?[] { null, new() { { "x-orc-consistency", "stale" } } })
        {
            var status = await RawCalls.CallAsync(channel, method, headers);
            Assert.True(status.StatusCode == StatusCode.Unauthenticated, $"{method.FullName}: {status}");
            if (method.Service.Name != "Joining")
                Assert.Contains("revoked on", status.Detail, StringComparison.Ordinal);
        }
    }

    internal static async Task<FakeAgent> RegisterAsync(ServerGroup group, Credentials credentials)
    {
        var agent = await FakeAgent.RegisterAsync(group.Channel(credentials), credentials.Id);
        await agent.UntilAsync(m => m.Registered is not null);
        return agent;
    }

    internal static async Task RemoveNodeAsync(ServerGroup group, string id)
    {
        await Wait.UntilAsync(() => group.Servers[0].Store.State.Nodes[id].Status == NodeStatus.NodeDown);
        var api = new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin));
        await api.RemoveNodeAsync(new() { Node = id }, cancellationToken: ServerGroup.Deadline);
    }

    private static Task<Joined> JoinAsync(ServerGroup group, JoinToken token, Credentials? former) =>
        Joiner.JoinAsync([group.Servers[0].ApiAddress], token, "worker", ServerGroup.Deadline, former);

    internal static async Task RevokeAsync(ServerGroup group, CredentialKind kind, string name)
    {
        var access = new ClusterAccess.ClusterAccessClient(group.Channel(Role.Admin));
        await access.RevokeAsync(new() { Kind = kind, Name = name }, cancellationToken: ServerGroup.Deadline);
    }

    private static async Task<Credentials> ContextAsync(ServerGroup group, string name)
    {
        var pending = new PendingCredentials();
        var access = new ClusterAccess.ClusterAccessClient(group.Channel(Role.Admin));
        var request = new SignContextRequest
        {
            Name = name, LivesMs = 3_600_000, CertificateRequest = ByteString.CopyFrom(pending.Request),
        };
        var signed = await access.SignContextAsync(request, cancellationToken: ServerGroup.Deadline);
        return pending.Complete(signed.CertificatePem, signed.CaCertificatePem);
    }

    private static async Task EndAsync(AsyncServerStreamingCall<WatchStackResponse> watch)
    {
        while (await watch.ResponseStream.MoveNext(ServerGroup.Deadline))
        {
            // Ignore the messages. The test only waits for the end of the stream.
        }
    }

    private static Task<Status> ListAsync(ServerChannel channel) =>
        RawCalls.CallAsync(channel, RawCalls.Methods.Single(m => m.FullName == "orchestrator.v1.Api.ListStacks"));
}
