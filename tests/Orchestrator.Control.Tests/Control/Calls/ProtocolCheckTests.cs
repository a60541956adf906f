using Grpc.Core;
using Orchestrator.Transport;
using Xunit;
using static Orchestrator.Model.Api;

namespace Orchestrator.Tests.Control.Calls;

[AfterGate]
public sealed class ProtocolCheckTests
{
    [Theory]
    [InlineData("8-9", "this program is too new for the servers")]
    [InlineData("0-0", "this program is too old for the servers")]
    public async Task A_client_of_a_distant_release_is_told_what_to_do(string versions, string message)
    {
        await using var group = await ServerGroup.StartAsync(1);
        var api = new ApiClient(group.Channel(Role.Admin));
        var headers = new Metadata { { ProtocolRange.Header, versions } };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await api.ListStacksAsync(new(), headers, cancellationToken: ServerGroup.Deadline));
        Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
        Assert.Contains(message, refusal.Status.Detail, StringComparison.Ordinal);
        await api.ListStacksAsync(new(), cancellationToken: ServerGroup.Deadline);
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
}
