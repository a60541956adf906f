using Grpc.Core;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class LinkTests
{
    [Fact]
    public async Task The_session_from_a_link_cannot_outlive_the_authority_of_its_context()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var link = $"'code':'{(await cluster.Owner.AskAsync("Auth/CreateLink"))["code"]}'";
        var browser = cluster.With($"{(await cluster.Stranger.AskAsync("Auth/RedeemLink", link))["token"]}");

        await browser.AskAsync("Accounts/ListUsers");
        await cluster.Stranger.RefusedAsync("Auth/RedeemLink", link, StatusCode.Unauthenticated);
        await browser.RefusedAsync("Auth/CreateLink", null, StatusCode.FailedPrecondition);
        await Wait.UntilAsync("the rotation", async () =>
        {
            var step = cluster.State.Cluster!.AuthorityStep;
            await browser.TryAsync("ClusterAccess/AdvanceAuthority", $"'fromStep':{step},'force':true");
            return cluster.State.Cluster.AuthorityStep == 3;
        });

        Assert.Empty(cluster.State.Accounts.Logins);
    }
}
