using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Orchestrator.Control;
using Orchestrator.Control.Hosting;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Membership;

[AfterGate]
public sealed class JoinTests
{
    [Fact]
    public async Task A_sixth_server_is_refused_and_leaves_the_group_as_it_was()
    {
        await using var group = await ServerGroup.StartAsync(5);

        var refusal = await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(group.JoinOptions()));

        Assert.Contains("already has 5 servers", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(5, (await group.LeaderAsync()).Store.Members.Count);
    }

    [Fact]
    public async Task A_server_of_an_earlier_release_is_refused_and_nothing_changes()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var server = new ServerMember
        {
            Id = "old",
            Hostname = "worker-7",
            ApiAddress = "127.0.0.1:1",
            RaftAddress = group.Servers[1].Store.Members[0],
        };
        // The request names no format levels, like the request of a server with an older release.
        var client = new Orchestrator.Model.Membership.MembershipClient(group.Channel(Role.Server, server.Id));

        var request = new AddServerRequest { Server = server };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            () => client.AddServerAsync(request, cancellationToken: ServerGroup.Deadline).ResponseAsync);

        Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
        Assert.Contains("the release of orcd on worker-7 is too old", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(2, (await group.LeaderAsync()).Store.State.Cluster!.Servers.Count);
    }

    [Fact]
    public async Task A_wrong_token_an_agents_token_and_another_clusters_token_are_refused_and_nothing_changes()
    {
        await using var group = await ServerGroup.StartAsync(1);
        await using var other = await ServerGroup.StartAsync(1);
        var cluster = group.Servers[0].Store.State.Cluster!;
        var guessed = cluster.ServerToken[..^2] + (cluster.ServerToken.EndsWith("aa", StringComparison.Ordinal) ? "bb" : "aa");

        foreach (var token in new[] { "nonsense", cluster.AgentToken, guessed, other.Servers[0].Store.State.Cluster!.ServerToken })
            await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(group.JoinOptions(token)));

        Assert.Single(group.Servers[0].Store.Members);
        Assert.Single(group.Servers[0].Store.State.Cluster!.Servers);
    }

    [Fact]
    public async Task A_joiner_that_was_killed_at_any_point_joins_when_started_again()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var options = group.JoinOptions();
        for (var delay = 1; group.Servers.Count == 1; delay *= 3)
        {
            using var killed = CancellationTokenSource.CreateLinkedTokenSource(ServerGroup.Deadline);
            killed.CancelAfter(delay);
            try
            {
                await (await ControlServer.StartAsync(options, new TestOutputLog("joiner"), killed.Token))
                    .DisposeAsync();
                await group.AddAsync(options with { Join = [], Token = null });
            }
            catch (OperationCanceledException) when (!ServerGroup.Deadline.IsCancellationRequested)
            {
                // The next attempt continues, even if this one has already added the server to the Raft members.
            }
        }
        Assert.Equal(2, (await group.LeaderAsync()).Store.Members.Count);
        Assert.Equal(2, (await group.LeaderAsync()).Store.State.Cluster!.Servers.Count);
    }

    [Fact]
    public async Task A_new_server_replaces_a_lost_one_at_its_address_and_the_old_certificate_is_revoked()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var options = group.JoinOptions();
        var lost = await group.AddAsync(options);
        await group.StopAsync(lost);
        options = options with { DataDirectory = group.Options().DataDirectory };

        var added = await group.AddAsync(options);
        await group.StopAsync(added);
        await group.AddAsync(options);

        var leader = await group.LeaderAsync();
        Assert.Equal(3, leader.Store.Members.Count);
        Assert.Contains(leader.Store.State.Cluster!.Servers, s => s.Id == added.Id);
        Assert.Equal(StatusCode.Unauthenticated, await DescribeAsync(group, leader, lost.Id));
        Assert.Equal(StatusCode.OK, await DescribeAsync(group, leader, added.Id));
    }

    [Fact]
    public async Task A_new_server_cannot_take_the_address_of_one_that_runs()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var options = group.JoinOptions();
        var running = await group.AddAsync(options);
        var mistaken = options with
        {
            DataDirectory = group.Options().DataDirectory,
            Listen = "127.0.0.2",
            Advertise = "127.0.0.1",
        };

        var refusal = await Assert.ThrowsAsync<ServerStartException>(() => group.AddAsync(mistaken));

        Assert.Contains($"still runs at {running.ApiAddress}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, (await group.LeaderAsync()).Store.State.Cluster!.Servers.Count);
    }

    [Fact]
    public async Task A_restart_needs_no_flags()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var options = group.Options();
        await using var registry = await FakeRegistry.StartAsync();
        var first = await group.AddAsync(options);
        await group.StopAsync(first);

        var again = await group.AddAsync(new ServerOptions { DataDirectory = options.DataDirectory });

        Assert.Equal(first.ApiAddress, again.ApiAddress);
        Assert.Equal(first.Id, again.Id);
        Assert.Empty(again.Welcome);
    }

    [Fact]
    public async Task An_agent_gets_a_certificate_by_its_token()
    {
        await using var group = await ServerGroup.StartAsync(1);
        Assert.True(JoinToken.TryParse(group.Servers[0].Store.State.Cluster!.AgentToken, out var token, out _));

        var joined = await Joiner.JoinAsync(["127.0.0.1:1", group.Servers[0].ApiAddress], token, "worker", ServerGroup.Deadline);

        Assert.Equal(Role.Agent, joined.Credentials.Role);
        Assert.Equal([group.Servers[0].ApiAddress], joined.ServerAddresses);
    }

    [Fact]
    public async Task A_join_at_a_silent_server_says_why_it_failed()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var token = JoinToken.Create(Role.Agent, CertificateAuthority.Create("mine").Certificate);

        var failure = await Assert.ThrowsAsync<JoinException>(
            () => Joiner.JoinAsync([$"{silent.LocalEndpoint}"], token, "worker", ServerGroup.Deadline));

        Assert.Contains(": no answer ", failure.Message);
    }

    [Fact]
    public async Task The_first_server_writes_a_context_that_works_and_that_only_root_can_read()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var options = group.Options();
        await using var server =
            await ControlServer.StartAsync(options, new TestOutputLog("joiner"), ServerGroup.Deadline);
        var path = Path.Combine(options.DataDirectory, "admin.json");
        var context = AdminContext.Load(path);
        using var channel = new ServerChannel(context.Servers, context.ToCredentials());

        Assert.Empty((await new Orchestrator.Model.Api.ApiClient(channel).ListStacksAsync(new(), cancellationToken: ServerGroup.Deadline)).Stacks);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
    }

    private static async Task<StatusCode> DescribeAsync(ServerGroup group, ControlServer asked, string id)
    {
        var client = new Orchestrator.Model.Membership.MembershipClient(group.Channel(Role.Server, id, asked));
        try
        {
            await client.DescribeClusterAsync(new GetClusterInfoRequest(), cancellationToken: ServerGroup.Deadline);
            return StatusCode.OK;
        }
        catch (RpcException e)
        {
            return e.StatusCode;
        }
    }
}
