using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewPermitTests
{
    [Theory]
    [InlineData("path:/srv", "read-path:/srv", "read-path:/srv")]
    [InlineData("cap:NET_RAW", "cap:NET_RAW", "cap:NET_RAW")]
    [InlineData("url:example.com", "url:example.com", null)]
    [InlineData("config:shared", "config:shared", null)]
    [InlineData("privileged", null, null)]
    [InlineData("docker:root", null, null)]
    public void A_preview_inherits_only_what_cannot_harm_its_parent(string permit, string? ofTeam, string? ofFork)
    {
        var cluster = new FakeCluster();
        var update = new UpdatePolicyRequest { Stack = "shop", Allow = { permit } };
        cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });
        var fork = new Login { Run = new GitOrigin { Pull = new GitPullOrigin { IsFork = true } } };

        string? Inherited(Login? caller) => PreviewPermits.Of(cluster.State, "shop.pr", caller)
            .SingleOrDefault(each => !each.StartsWith("build:", StringComparison.Ordinal));

        Assert.Equal((ofTeam, ofFork), (Inherited(null), Inherited(fork)));
    }
}
