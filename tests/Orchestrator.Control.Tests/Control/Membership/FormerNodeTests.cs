using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Agent;
using Orchestrator.Agent.Trust;
using Orchestrator.Control.Hosting;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Membership;

/// <summary>Tests how a worker returns after it was off for longer than its certificate is valid.</summary>
[AfterGate]
public sealed class FormerNodeTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("orc-former-");
    private readonly LinesLog _servers = new(), _agent = new();

    public void Dispose()
    {
        _directory.Delete(recursive: true);
        _servers.Dispose();
        _agent.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_node_with_a_record_renews_its_certificate_and_both_sides_log_why(int servers)
    {
        await using var group = await ServerGroup.StartAsync(servers, loggers: _servers);
        await AddNodeAsync(group);

        // The request must succeed at each server, although only the leader decides about it.
        foreach (var server in group.Servers)
        {
            var renewed = await ReturnAsync(group, Former(group, days: 10), server: server);
            Assert.Equal("node1", renewed.Id);
            Assert.True(renewed.Certificate.NotAfter.ToUniversalTime() > DateTime.UtcNow.AddDays(80));
        }

        Assert.True(HasLogged(_agent, "renewed: this node's certificate lasts until"));
        Assert.True(HasLogged(_servers, "node node1 gets a new certificate: its last one expired on"));
    }

    [Fact]
    public async Task Another_call_with_such_a_certificate_is_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        await AddNodeAsync(group);
        using var agent = await FakeAgent.RegisterAsync(group.Channel(Former(group, days: 1)), "node1");
        var refusal = await Assert.ThrowsAsync<RpcException>(() => agent.UntilAsync(_ => false));
        Assert.Equal(StatusCode.Unauthenticated, refusal.StatusCode);
        Assert.StartsWith("the certificate of agent node1 expired on", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_node_gets_none_and_joins_again_as_the_same_node_by_a_token()
    {
        await using var group = await ServerGroup.StartAsync(1, loggers: _servers);
        var former = Former(group, days: 10);

        Assert.Same(former, await ReturnAsync(group, former));
        Assert.True(HasLogged(_agent, "node1 is not in the cluster: it was removed. Start the agent with --token"));
        Assert.True(HasLogged(_servers, "node node1 gets no new certificate: node node1 is not in the cluster"));
        var joined = await ReturnAsync(group, former, group.Servers[0].AgentToken);

        Assert.Equal("node1", joined.Id);
        Assert.True(joined.Certificate.NotAfter > former.Certificate.NotAfter);
    }

    [Fact]
    public async Task A_certificate_from_an_old_copy_of_the_disk_is_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        await AddNodeAsync(group);
        await RenewAsync(group.Channel(group.Credentials(Role.Agent, "node1")));

        var refusal = await Assert.ThrowsAsync<RpcException>(() => RenewAsync(group.Channel(Former(group, days: 10))));

        Assert.Contains("from an old copy of its disk", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_that_ran_out_more_than_a_year_ago_is_refused()
    {
        await using var group = await ServerGroup.StartAsync(1);
        await AddNodeAsync(group);
        await RenewAsync(group.Channel(Former(group, days: 364)));
        var refusal = await Assert.ThrowsAsync<RpcException>(() => RenewAsync(group.Channel(Former(group, days: 366))));
        Assert.Contains("over a year ago", refusal.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_machine_does_not_become_a_node_that_is_up_by_its_old_certificate()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var holder = await AddNodeAsync(group);
        Assert.True(JoinToken.TryParse(group.Servers[0].AgentToken, out var token, out _));

        var (address, former) = (group.Servers[0].ApiAddress, Former(group, days: 10));
        var refusal = await Assert.ThrowsAsync<JoinException>(
            () => Joiner.JoinAsync([address], token, "copy", ServerGroup.Deadline, former));

        Assert.Contains("this machine has the identity of node host-node1 (node1), which is still up", refusal.Message);
    }

    [Fact]
    public async Task A_context_that_ran_out_stays_refused_and_the_answer_says_where_a_new_one_is()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var old = group.Authority.Issue(Role.Admin, "admin", DateTimeOffset.UtcNow, TimeSpan.FromDays(-1));
        var channel = group.Channel(old);
        var client = new Orchestrator.Model.Api.ApiClient(channel);

        var refusal = await Assert.ThrowsAsync<RpcException>(async () => await client.ListStacksAsync(new(), cancellationToken: ServerGroup.Deadline));

        Assert.StartsWith("the certificate of this context expired on", refusal.Status.Detail);
        Assert.Contains("where it is usually /var/lib/orchestrator/admin.json", refusal.Status.Detail);
        refusal = await Assert.ThrowsAsync<RpcException>(() => RenewAsync(channel));
        Assert.Equal(StatusCode.Unauthenticated, refusal.StatusCode);
    }

    private static Credentials Former(ServerGroup group, int days) =>
        group.Authority.Issue(Role.Agent, "node1", DateTimeOffset.UtcNow, TimeSpan.FromDays(-days));

    private static async Task<FakeAgent> AddNodeAsync(ServerGroup group)
    {
        var agent = await FakeAgent.RegisterAsync(group.Channel(Role.Agent, "node1"), "node1");
        await agent.UntilAsync(m => m.Registered is not null);
        return agent;
    }

    private static async Task RenewAsync(ServerChannel channel)
    {
        var request = new RenewRequest { CertificateRequest = ByteString.CopyFrom(new PendingCredentials().Request) };
        var client = new Orchestrator.Model.Membership.MembershipClient(channel);
        await client.RenewAsync(request, cancellationToken: ServerGroup.Deadline);
    }

    private static bool HasLogged(LinesLog log, string words) =>
        log.Lines.Any(l => l.Contains(words, StringComparison.Ordinal));

    /// <summary>Runs an agent with these credentials, and returns the ones that it has at the end.</summary>
    private async Task<Credentials> ReturnAsync(
        ServerGroup group, Credentials former, string? token = null, ControlServer? server = null)
    {
        former.Save(Path.Combine(_directory.FullName, "agent"));
        var options = new AgentOptions
        {
            DataDirectory = _directory.FullName,
            RunDirectory = _directory.FullName,
            RuntimePath = "",
            Hostname = "worker",
            Servers = [(server ?? group.Servers[0]).ApiAddress],
            Token = token is not null && JoinToken.TryParse(token, out var parsed, out _) ? parsed : null,
        };
        var membership = await NodeMembership.OpenAsync(options, _agent, ServerGroup.Deadline);
        var before = membership.Identity.Current;
        using var channel = new ServerChannel(membership.Servers, membership.Identity);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ServerGroup.Deadline);
        var attempt = new Readmission(options, membership, channel, _agent).TryAsync(limit.Token);
        // A refused agent waits before it tries again, so the test continues as soon as the refusal is in the log.
        await Wait.UntilAsync(() =>
            attempt.IsCompleted || (token is null && HasLogged(_agent, "Start the agent with --token")));
        await limit.CancelAsync();
        return membership.Identity.Current == before ? former : Credentials.Load(membership.Directory);
    }
}
