using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Control.Dispatching;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Calls;

[AfterGate]
public sealed class ProtocolCheckTests
{
    [Theory]
    [InlineData("0.6.0", true)]
    [InlineData("0.7.0", false)]
    [InlineData("9.0.0", false)]
    public async Task Only_a_client_before_the_last_release_is_refused(string release, bool isRefused)
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var headers = new Metadata { { ReleaseHeader.Name, release } };
        var failure = await Record.ExceptionAsync(
            async () => await api.ListStacksAsync(new(), headers, cancellationToken: ServerGroup.Deadline));
        if (isRefused)
            AssertRefused(failure, "install release 0.7.0 or ");
        else
            Assert.Null(failure);
    }

    [Fact]
    public async Task An_agent_before_the_last_release_does_not_become_a_node()
    {
        await using var group = await ServerGroup.StartAsync(1);
        using var old = await RegisterAsync(group, "old", "0.6.0");
        AssertRefused(await Record.ExceptionAsync(() => old.UntilAsync(_ => true)), "has release 0.6.0");
        using var last = await RegisterAsync(group, "last", "0.7.0");
        await last.UntilAsync(message => message.Registered is not null);
        Assert.Equal(["last"], group.Servers[0].Store.State.Nodes.Keys);
    }

    [Fact]
    public async Task A_call_through_a_follower_works()
    {
        await using var group = await ServerGroup.StartAsync(2);
        foreach (var server in group.Servers)
        {
            var api = new ApiClient(group.Channel(Role.Admin, "someone", server));
            await api.ListStacksAsync(new(), cancellationToken: ServerGroup.Deadline);
        }
    }

    private static Task<FakeAgent> RegisterAsync(ServerGroup group, string id, string version) =>
        FakeAgent.RegisterAsync(
            group.Channel(Role.Agent, id), id, new NodeDescription(Specs.Node(4, 4096)) { Version = version });

    private static void AssertRefused(Exception? failure, string message)
    {
        var status = Assert.IsType<RpcException>(failure).Status;
        Assert.Equal(StatusCode.FailedPrecondition, status.StatusCode);
        Assert.Contains(message, status.Detail, StringComparison.Ordinal);
    }
}
