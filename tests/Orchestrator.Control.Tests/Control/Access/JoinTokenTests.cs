using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Access;

[AfterGate]
public sealed class JoinTokenTests
{
    [Fact]
    public async Task Several_tokens_are_valid_until_they_expire_or_are_removed()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var access = Access(group);
        var permanent = group.Servers[0].AgentToken;
        var made = await access.CreateJoinTokenAsync(
            new() { Joins = CredentialKind.CredentialAgent, LivesMs = 3_600_000, Note = "rack 7" },
            cancellationToken: ServerGroup.Deadline);
        var brief = await access.CreateJoinTokenAsync(
            new() { Joins = CredentialKind.CredentialAgent, LivesMs = 1 }, cancellationToken: ServerGroup.Deadline);
        await AssertJoinsAsync(group, permanent, made.Token);
        await AssertRefusedAsync(group, brief.Token, "the join token has expired");

        var tokens = (await access.ListAccessAsync(new(), cancellationToken: ServerGroup.Deadline)).Tokens;
        Assert.Equal(["agent", "server", made.Record.Id], tokens.Select(t => t.Id));
        Assert.All(tokens, t => Assert.True(t.Hash.IsEmpty));
        await access.RemoveJoinTokenAsync(new() { Id = made.Record.Id }, cancellationToken: ServerGroup.Deadline);
        await AssertRefusedAsync(group, made.Token, "the join token is not valid for this cluster");
        await AssertJoinsAsync(group, permanent);
    }

    [Fact]
    public async Task A_rotated_token_is_refused_by_every_server_at_once()
    {
        await using var group = await ServerGroup.StartAsync(3);
        var (access, old) = (Access(group), group.Servers[0].Store.State.Cluster!);
        var agent = await access.RotateJoinTokenAsync(
            new() { Joins = CredentialKind.CredentialAgent }, cancellationToken: ServerGroup.Deadline);
        await AssertRefusedAsync(group, old.AgentToken, "the join token is not valid for this cluster");
        await AssertJoinsAsync(group, agent.Token, old.ServerToken);
        var info = await new Orchestrator.Model.Api.ApiClient(group.Channel(Role.Admin))
            .GetClusterInfoAsync(new() { Tokens = true }, cancellationToken: ServerGroup.Deadline);
        Assert.Equal((agent.Token, old.ServerToken), (info.AgentToken, info.ServerToken));

        await access.RemoveJoinTokenAsync(new() { Id = "agent" }, cancellationToken: ServerGroup.Deadline);
        await AssertRefusedAsync(group, agent.Token, "the join token is not valid for this cluster");
        await AssertJoinsAsync(group, old.ServerToken);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_first_server_prints_its_tokens_only_to_a_terminal(bool isTerminal)
    {
        await using var group = new ServerGroup();
        var server = await group.AddAsync(group.Options() with { ShowsTokens = isTerminal });
        Assert.Equal(isTerminal, server.Welcome.Any(l => l.Contains(server.AgentToken, StringComparison.Ordinal)));
        Assert.Equal(isTerminal, server.Welcome.Any(l => l.Contains("ORC-1-", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_server_joins_with_a_token_that_expires()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var made = await Access(group).CreateJoinTokenAsync(
            new() { Joins = CredentialKind.CredentialServer, LivesMs = 60_000 },
            cancellationToken: ServerGroup.Deadline);
        await group.AddAsync(group.JoinOptions(made.Token));
        Assert.Equal(2, (await group.LeaderAsync()).Store.State.Cluster!.Servers.Count);
    }

    private static ClusterAccess.ClusterAccessClient Access(ServerGroup group) => new(group.Channel(Role.Admin));

    private static async Task AssertJoinsAsync(ServerGroup group, params string[] tokens)
    {
        foreach (var token in tokens)
            foreach (var server in group.Servers)
                Assert.NotEmpty((await JoinAsync(server.ApiAddress, token)).Credentials.Id);
    }

    private static async Task AssertRefusedAsync(ServerGroup group, string token, string words)
    {
        foreach (var server in group.Servers)
        {
            var refusal = await Assert.ThrowsAsync<JoinException>(() => JoinAsync(server.ApiAddress, token));
            Assert.Contains(words, refusal.Message, StringComparison.Ordinal);
        }
    }

    private static Task<Joined> JoinAsync(string address, string token) =>
        JoinToken.TryParse(token, out var parsed, out var error)
            ? Joiner.JoinAsync([address], parsed, "worker", ServerGroup.Deadline) : throw new FormatException(error);
}
