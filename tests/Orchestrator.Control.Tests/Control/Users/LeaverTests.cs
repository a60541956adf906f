using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Images;
using Orchestrator.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class LeaverTests
{
    private const string Owner = "'grants':[{'role':4}]";

    [Theory]
    [InlineData("Accounts/RemoveUser", "'name':'mark'")]
    [InlineData("Accounts/SetUserRoles", "'name':'mark','grants':[{'stack':'bank','role':1}]")]
    [InlineData("Accounts/InviteUser", "'name':'mark','reset':true")]
    [InlineData("ClusterAccess/Revoke", "'kind':'CREDENTIAL_ADMIN','name':'admin','force':true")]
    public async Task The_end_of_an_owner_names_each_way_in_that_stays(string method, string request)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Accounts/InviteUser", $"'name':'mark',{Owner}");
        await cluster.Owner.AskAsync("Accounts/InviteUser", $"'name':'successor',{Owner}");
        var job = await cluster.AsAsync("owner");
        var shop = cluster.Shop("x-orc-http: {host: shop.test, port: 80}");
        await job.AskAsync("Api/ApplyCompose", shop);
        await job.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Stack = "shop.try" });

        var warnings = $"{(await job.AskAsync(method, request))["warnings"]}";

        Assert.All(
            ["orc user reset successor", "join tokens", "orc preview rm shop.try"],
            way => Assert.Contains(way, warnings));
    }

    [Theory, InlineData("Accounts/RemoveUser", ""), InlineData("Accounts/SetUserRoles", ",'grants':[{'role':1}]")]
    public async Task A_token_of_a_leaver_rests_until_an_owner_adopts_it(string method, string rest)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var alice = cluster.With((await LoginTests.EnrolAsync(cluster)).Token);
        await cluster.Owner.AskAsync("Accounts/SetUserRoles", $"'name':'alice',{Owner}");
        var nightly = await CreateAsync(cluster, alice, "nightly");
        using var watch = await nightly.OpenAsync("Api/WatchCluster");

        var answer = await cluster.Owner.AskAsync(method, $"'name':'alice'{rest}");

        Assert.Contains("token nightly rests", $"{answer["warnings"]}");
        await Assert.ThrowsAsync<RpcException>(
            () => watch.ResponseStream.ReadAllAsync(ServerGroup.Deadline).CountAsync(ServerGroup.Deadline).AsTask());
        var reason = await nightly.RefusedAsync("Accounts/RotateToken", "'name':'nightly'", StatusCode.Unauthenticated);
        Assert.Contains("orc token adopt", reason);
        await (await cluster.AsAsync("shop=owner")).RefusedAsync(
            "Accounts/AdoptAccess", "'all':true", StatusCode.FailedPrecondition);
        await cluster.Owner.AskAsync("Accounts/AdoptAccess", "'names':['nightly']");
        await nightly.AskAsync("Accounts/ListUsers");
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task The_contexts_of_a_revoked_context_rest_except_for_that_of_the_caller(bool isByName)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (founder, serial) = await cluster.SignAsync(cluster.Owner, "founder");
        var (bob, _) = await cluster.SignAsync(founder, "bob");
        var carol = await cluster.SignAsync(founder, "carol");
        var link = $"'code':'{(await carol.Caller.AskAsync("Auth/CreateLink"))["code"]}'";
        var browser = cluster.With((string)(await cluster.Stranger.AskAsync("Auth/RedeemLink", link))["token"]!);
        JsonCaller[] ofCarol = [carol.Caller, browser, await CreateAsync(cluster, carol.Caller, "nightly")];

        await bob.AskAsync("ClusterAccess/Revoke", isByName ? "'kind':'CREDENTIAL_ADMIN','name':'founder'"
            : $"'kind':'CREDENTIAL_CERTIFICATE','name':'{serial}'");

        foreach (var caller in ofCarol)
            await caller.RefusedAsync("Api/ListStacks", "", StatusCode.Unauthenticated);
        await bob.AskAsync("Accounts/AdoptAccess", "'names':['context:carol']");
        foreach (var caller in ofCarol)
            await caller.AskAsync("Api/ListStacks");
    }

    [Fact]
    public async Task The_join_tokens_and_registry_users_of_a_revoked_maker_rest_too()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (alice, _) = await cluster.SignAsync(cluster.Owner, "alice");
        var token = (await alice.AskAsync("ClusterAccess/CreateJoinToken", "'joins':'CREDENTIAL_AGENT'"))["token"];
        var request = ByteString.CopyFrom(new PendingCredentials().Request);
        var join = new JoinRequest { Token = $"{token}", CertificateRequest = request };
        var password = (await alice.AskAsync("Api/AddRegistryUser", "'name':'pusher'"))["password"];
        var pusher = new RegistryIdentity { Name = "pusher", Password = $"{password}" };
        var machine = new Joining.JoiningClient(cluster.Group.Channel(Role.Admin));
        async Task JoinAsync() => await machine.JoinAsync(join, cancellationToken: ServerGroup.Deadline);

        await cluster.Owner.AskAsync("ClusterAccess/Revoke", "'kind':'CREDENTIAL_ADMIN','name':'alice'");

        Assert.Contains("orc token adopt join:", (await Assert.ThrowsAsync<RpcException>(JoinAsync)).Status.Detail);
        Assert.Equal(RegistryRight.None, RegistryAccess.RightOf(cluster.State, pusher, 0));
        await cluster.Owner.AskAsync("Accounts/AdoptAccess", "'all':true");
        await JoinAsync();
        Assert.Equal(RegistryRight.Pull, RegistryAccess.RightOf(cluster.State, pusher, 0));
    }

    [Fact]
    public async Task A_token_that_rotates_itself_keeps_what_it_has_made_until_it_is_revoked()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var job = await cluster.AsAsync("owner");
        var child = await CreateAsync(cluster, job, "child");

        await job.AskAsync("Accounts/RotateToken", "'name':'ci'");
        await child.AskAsync("Api/ListStacks");

        var answer = await cluster.Owner.AskAsync("Accounts/RevokeLogin", "'name':'ci'");
        Assert.Contains("token child rests", $"{answer["warnings"]}");
        await child.RefusedAsync("Api/ListStacks", "", StatusCode.Unauthenticated);
    }

    [Theory, InlineData("Accounts/RemoveUser"), InlineData("Accounts/RevokeLogin")]
    public async Task A_link_ends_with_the_sessions_of_its_maker(string method)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var alice = cluster.With((await LoginTests.EnrolAsync(cluster)).Token);
        var link = $"'code':'{(await alice.AskAsync("Auth/CreateLink"))["code"]}'";

        await cluster.Owner.AskAsync(method, "'name':'alice'");

        await cluster.Stranger.RefusedAsync("Auth/RedeemLink", link, StatusCode.Unauthenticated);
        Assert.Empty(cluster.State.Accounts.Logins);
    }

    [Fact]
    public async Task A_replaced_secret_is_listed_while_a_replica_has_it()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var agent = await cluster.AddNodeAsync();
        var shop = cluster.Shop("secrets: [key]", "secrets: {key: {file: key}}");
        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Files = { ["key"] = "old" } });
        await agent.UntilAsync(_ => agent.Assigned.Count == 1);

        await cluster.Owner.AskAsync("Api/ApplyCompose", new ComposeProject(shop) { Files = { ["key"] = "new" } });

        Assert.Equal(2, (await cluster.Owner.AskAsync("Api/ListSecrets"))["secrets"]!.AsArray().Count);
    }

    [Fact]
    public async Task A_server_that_may_have_missed_a_revocation_keeps_the_join_tokens()
    {
        await using var group = await ServerGroup.StartAsync(2);
        var (leader, uli) = (await group.LeaderAsync(), group.Credentials(Role.Admin, "uli"));
        var follower = group.Servers.Single(server => server != leader);
        using var channel = new ServerChannel([follower.ApiAddress], uli) { Patience = TimeSpan.Zero };
        await group.StopAsync(leader);

        await new JsonCaller(channel).AskAsync("Api/GetClusterInfo");
        await new JsonCaller(channel).RefusedAsync("Api/GetClusterInfo", "'tokens':true", StatusCode.Unavailable);
    }

    [Fact]
    public async Task An_open_stream_ends_when_its_context_expires()
    {
        await using var group = await ServerGroup.StartAsync(1);
        var guest = group.Authority.Issue(Role.Admin, "bob", TimeProvider.System.GetUtcNow(), TimeSpan.FromSeconds(4));
        using var watch = await new JsonCaller(group.Channel(guest)).OpenAsync("Api/WatchCluster");

        var reading = watch.ResponseStream.ReadAllAsync(ServerGroup.Deadline).CountAsync(ServerGroup.Deadline).AsTask();

        var end = await Assert.ThrowsAsync<RpcException>(() => reading.WaitAsync(Wait.Limit, ServerGroup.Deadline));
        Assert.NotEqual(StatusCode.Cancelled, end.StatusCode);
    }

    private static async Task<JsonCaller> CreateAsync(TeamCluster cluster, JsonCaller maker, string name) =>
        cluster.With((string)(await maker.AskAsync("Accounts/CreateToken", $"'name':'{name}',{Owner}"))["token"]!);
}
