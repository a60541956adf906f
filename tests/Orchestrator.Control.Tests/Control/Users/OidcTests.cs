using Grpc.Core;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class OidcTests
{
    private const string Basic = "client_secret_basic";

    [Theory]
    [InlineData(Basic, "groups", "'groups':['x','ops']", null)]
    [InlineData("client_secret_post", "groups", "'groups':['ops']", null)]
    [InlineData(Basic, "realm_access.roles", "'realm_access':{'roles':['x','ops']}", null)]
    [InlineData(Basic, "https://a.example/roles", "'https://a.example/roles':['ops']", null)]
    [InlineData(Basic, "hd", "'hd':'ops'", null)]
    [InlineData(Basic, "email", "'email':'A@b.example','email_verified':true", null)]
    [InlineData(Basic, "email", "'email':'a@b.example','email_verified':false", "has verified it")]
    [InlineData(Basic, "email", "'email':'a@b.example'", "has verified it")]
    [InlineData(Basic, "groups", "'hd':'ops'", "--groups-claim hd")]
    [InlineData(Basic, "groups", "'_claim_names':{'groups':'src1'}", "too many groups")]
    public async Task A_login_gets_its_roles_or_the_reason(string method, string claim, string claims, string? refusal)
    {
        await using var cluster = await TeamCluster.StartAsync();
        var provider = new OidcProviderMock { Method = method, Claims = claims };
        await using var server = await LoopbackServer.StartAsync(provider.AnswerAsync);
        await cluster.Owner.AskAsync(
            "Accounts/SetOidc",
            $"'provider':{{'issuer':'{server.Url}','clientId':'{OidcProviderMock.Client}','groupsClaim':'{claim}'}},"
            + $"'clientSecret':'{OidcProviderMock.Secret}'");
        foreach (var group in new[] { "ops", "a@b.example" })
            await cluster.Owner.AskAsync("Accounts/SetGroupRoles", $"'name':'{group}','grants':[{{'role':1}}]");
        const string Back = "'redirectUri':'http://127.0.0.1:4604/callback'";
        var begun = await cluster.Stranger.AskAsync("Auth/BeginOidc", Back);
        provider.Visit($"{begun["url"]}");

        var finish = $"{Back},'code':'c','verifier':'{begun["verifier"]}'";

        if (refusal is not null)
            Assert.Contains(refusal, await cluster.Stranger.RefusedAsync("Auth/FinishOidc", finish));
        else
            await cluster.With($"{(await cluster.Stranger.AskAsync("Auth/FinishOidc", finish))["token"]}")
                .AskAsync("Api/ListNodes");
        await cluster.Stranger.RefusedAsync(
            "Auth/FinishOidc", $"{Back},'code':'c','verifier':'other'", StatusCode.Unauthenticated);
    }
}
