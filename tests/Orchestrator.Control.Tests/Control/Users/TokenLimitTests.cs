using Grpc.Core;
using Xunit;

namespace Orchestrator.Tests.Control.Users;

[AfterGate]
public sealed class TokenLimitTests
{
    private const string Viewer = "'name':'ci','grants':[{'stack':'shop','role':1}]";

    [Theory]
    [InlineData("'name':'ci'", "needs a role")]
    [InlineData($"{Viewer},'livesMs':-1", "up to 366 days")]
    [InlineData($"{Viewer},'livesMs':31622400001", "up to 366 days")]
    public async Task A_token_needs_a_role_and_an_end(string request, string words)
    {
        await using var cluster = await TeamCluster.StartAsync();

        var refusal = await cluster.Owner.RefusedAsync("Accounts/CreateToken", request, StatusCode.InvalidArgument);

        Assert.Contains(words, refusal);
        Assert.Empty(cluster.State.Accounts.Logins);
    }
}
