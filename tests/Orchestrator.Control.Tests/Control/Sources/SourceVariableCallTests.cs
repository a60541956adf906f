using Orchestrator.Control.Sources;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

[AfterGate]
public sealed class SourceVariableCallTests
{
    private const string Method = "GitSources/SetSourceVariables";
    private const string Request = "'name':'shop','values':{'PASSWORD':'hunter2'}";

    [Fact]
    public async Task A_value_reaches_the_node_but_no_answer_record_or_fork()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.AddAsync();
        await (await team.Cluster.AsAsync("shop=deployer")).RefusedAsync(Method, Request);

        var answer = await team.Cluster.Owner.AskAsync(Method, Request);
        await team.Cluster.Owner.AskAsync("GitSources/RotateSourceKey", "'name':'shop','key':'SOURCE_KEY_WEBHOOK'");
        await team.SyncAsync();

        var secrets = team.Node.Orders.OfType<ReadOrder>().Last().Remote.Secrets;
        Assert.Equal("hunter2", Assert.Single(secrets.Variables).Value);
        Assert.Equal("PASSWORD", Assert.Single(team.Source.Variables).Name);
        Assert.DoesNotContain("hunter2", $"{answer}{team.Source}{string.Concat(await team.Cluster.AuditAsync())}");
        Assert.Empty(GitOrders.RemoteOfPull(team.Source, secrets, isFork: true, decrypts: true).Secrets.Variables);
        Assert.Empty(GitOrders.RemoteOfPull(team.Source, secrets, isFork: false, decrypts: false).Secrets.Variables);
    }
}
