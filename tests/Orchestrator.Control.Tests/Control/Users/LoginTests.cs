using System.Text;
using Grpc.Core;
using Orchestrator.Control.Trust;
using Orchestrator.Control.Users;
using Orchestrator.Model;
using Orchestrator.Transport;
using OtpNet;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class LoginTests
{
    private const string Password = "correct horse battery";
    private const StatusCode Unknown = StatusCode.Unauthenticated;

    [Fact]
    public async Task A_login_needs_the_password_and_a_code_that_is_new()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (token, right) = await EnrolAsync(cluster);
        LogInRequest[] wrong =
            [new(right) { Password = "x" }, new(right) { Code = "" }, new(right) { User = "typed-secret" }];

        foreach (var request in wrong)
            Assert.Equal(
                "the user name, the password or the code is wrong",
                await cluster.Stranger.RefusedAsync("Auth/LogIn", request, Unknown));
        await cluster.Stranger.AskAsync("Auth/LogIn", right);

        Assert.Contains("already used", await cluster.Stranger.RefusedAsync("Auth/LogIn", right, Unknown));
        Assert.Equal(2, (await cluster.With(token).AskAsync("Accounts/ListLogins"))["logins"]!.AsArray().Count);
        Assert.Contains(await cluster.AuditAsync(), r =>
            r is { Action: "log in as alice", Outcome: AuditOutcome.Refused });
        Assert.DoesNotMatch($"{Password}|typed-secret|{token}", Encoding.Latin1.GetString(cluster.State.ToBytes()));
    }

    [Fact]
    public async Task A_new_password_ends_the_other_sessions_and_a_reset_ends_all()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var (old, login) = await EnrolAsync(cluster);

        var next =
            await cluster.Stranger.AskAsync("Auth/LogIn", new LogInRequest(login) { NewPassword = Password + "2" });
        await cluster.With(old).RefusedAsync("Auth/WhoAmI", null, Unknown);
        await cluster.With($"{next["token"]}").AskAsync("Auth/WhoAmI");
        await cluster.Owner.AskAsync("Accounts/InviteUser", "'name':'alice','reset':true");

        await cluster.With($"{next["token"]}").RefusedAsync("Auth/WhoAmI", null, Unknown);
    }

    [Fact]
    public async Task Guessing_locks_out_the_address_and_not_the_user()
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.EnableWebAsync("127.0.0.1");
        var (_, right) = await EnrolAsync(cluster);
        var guesser = cluster.Http(null);
        guesser.DefaultRequestHeaders.Add("X-Forwarded-For", "192.0.2.7");

        for (var i = 0; i < LoginLimits.OfUserAtAddress; i++)
            Assert.Equal(Unknown, (await JsonCaller.PostAsync(guesser, "Auth/LogIn", "'user':'alice'")).Status);

        Assert.Equal(StatusCode.ResourceExhausted, (await JsonCaller.PostAsync(guesser, "Auth/LogIn", right)).Status);
        await cluster.Stranger.AskAsync("Auth/LogIn", right);
        Assert.Contains(await cluster.AuditAsync(), record => record.Address == "192.0.2.7");
    }

    [Fact]
    public void Codes_are_limited_for_all_addresses_together_until_the_time_is_over()
    {
        var time = new ManualTime();
        var limits = new LoginLimits(time);

        Assert.Equal(LoginLimits.CodesOfUser, Enumerable.Range(0, 100).Count(_ => limits.CountCode("alice")));
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.True(limits.CountCode("alice"));
    }

    [Fact]
    public async Task Expired_foreign_rotated_and_malformed_tokens_are_refused_with_the_reason()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var foreign = AccessToken.Create(AccessToken.Access, CertificateAuthority.Create("other").CertificatePem).Text;
        var (expired, old) =
            (await cluster.CreateTokenAsync("viewer", "short", 1), await cluster.CreateTokenAsync("viewer"));
        var next = await cluster.Owner.AskAsync("Accounts/RotateToken", "'name':'ci'");
        (string, string)[] cases =
            [(foreign, "another cluster"), (expired, "expired on"), (old, "revoked"), ("x", "malformed")];

        foreach (var (token, reason) in cases)
            Assert.Contains(reason, await cluster.With(token).RefusedAsync("Api/ListStacks", null, Unknown));
        await cluster.With($"{next["token"]}").AskAsync("Api/ListStacks");
    }

    [Theory]
    [InlineData("Accounts/RemoveUser", "'name':'alice'")]
    [InlineData("Accounts/SetUserRoles", "'name':'alice','grants':[{'stack':'other','role':1}]")]
    public async Task An_open_stream_ends_with_its_rights(string method, string request)
    {
        await using var cluster = await TeamCluster.StartAsync();
        using var watch = await cluster.With((await EnrolAsync(cluster)).Token).OpenAsync("Api/WatchCluster");
        Assert.True(await watch.ResponseStream.MoveNext());

        await cluster.Owner.AskAsync(method, request);

        var end = await Assert.ThrowsAsync<RpcException>(() =>
            watch.ResponseStream.MoveNext().WaitAsync(Wait.Limit, ServerGroup.Deadline));
        Assert.Equal(Unknown, end.StatusCode);
        Assert.Contains("revoked", end.Status.Detail);
    }

    [Fact]
    public async Task An_open_stream_ends_when_its_token_expires()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var user = cluster.With(await cluster.CreateTokenAsync("viewer", livesMs: 2000));
        using var watch = await user.OpenAsync("Api/WatchCluster");

        var reading = watch.ResponseStream.ReadAllAsync(ServerGroup.Deadline).CountAsync(ServerGroup.Deadline).AsTask();

        await Assert.ThrowsAsync<RpcException>(() => reading.WaitAsync(Wait.Limit, ServerGroup.Deadline));
    }

    [Fact]
    public async Task Sessions_passwords_and_the_audit_trail_survive_the_leader()
    {
        await using var cluster = await TeamCluster.StartAsync(3);
        var (token, login) = await EnrolAsync(cluster);
        var leader = await cluster.Group.LeaderAsync();
        var follower = cluster.Group.Servers.First(server => server != leader);
        await cluster.With(token, follower).AskAsync("Api/ApplyCompose", cluster.Shop());
        await cluster.With(null, follower).RefusedAsync("Api/ListNodes", null, Unknown);
        await Wait.UntilAsync(() => cluster.State.Audit.Records.Any(record => record.Method == "Api/ListNodes"));

        await cluster.Group.StopAsync(leader);
        await cluster.Group.LeaderAsync();

        Assert.Single((await cluster.With(token).AskAsync("Api/ListStacks"))["stacks"]!.AsArray());
        await cluster.Stranger.AskAsync("Auth/LogIn", login);
        Assert.Contains(await cluster.AuditAsync(), r => r is { User: "alice", Stack: "shop", Address: "127.0.0.1" });
    }

    /// <returns>A session of alice, and a request for one more.</returns>
    internal static async Task<(string Token, LogInRequest Next)> EnrolAsync(TeamCluster cluster)
    {
        var invited =
            await cluster.Owner.AskAsync("Accounts/InviteUser", "'name':'alice','grants':[{'stack':'shop','role':3}]");
        var request = new InvitationRequest { Invitation = $"{invited["invitation"]}", Password = Password };
        var key = (await cluster.Stranger.AskAsync("Auth/ReadInvitation", request))["totpKey"];
        var totp = new Totp(Base32Encoding.ToBytes($"{key}"));
        request.Code = totp.ComputeTotp();
        var session = await cluster.Stranger.AskAsync("Auth/AcceptInvitation", request);
        await cluster.Stranger.RefusedAsync("Auth/ReadInvitation", request, Unknown);
        var code = totp.ComputeTotp(DateTime.UtcNow.AddSeconds(30));
        return ($"{session["token"]}", new() { User = "alice", Password = Password, Code = code });
    }
}
