using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.LocalApi;
using Orchestrator.Engine;
using Orchestrator.Local;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.LocalApi;

public sealed class LocalFailuresTests
{
    private readonly LocalFailures _failures = new(NullLogger<LocalFailures>.Instance);

    [Fact]
    public async Task A_refusal_has_the_status_that_clients_expect()
    {
        Assert.Equal(StatusCode.NotFound, await CodeAsync(LocalRefusal.NotFound("x")));
        Assert.Equal(StatusCode.InvalidArgument, await CodeAsync(LocalRefusal.Invalid("x")));
        Assert.Equal(StatusCode.FailedPrecondition, await CodeAsync(LocalRefusal.Conflict("x")));
        Assert.Equal(StatusCode.AlreadyExists, await CodeAsync(new LocalRefusal(LocalRefusalKind.NameTaken, "x")));
        Assert.Equal(StatusCode.FailedPrecondition, await CodeAsync(new ContainerException("x")));
    }

    private async Task<StatusCode> CodeAsync(Exception failure)
    {
        UnaryServerMethod<LocalName, LocalContainer> handler = (_, _) => throw failure;
        var error = await Assert.ThrowsAsync<RpcException>(
            () => _failures.UnaryServerHandler(new LocalName(), null!, handler));
        Assert.Equal("x", error.Status.Detail);
        return error.StatusCode;
    }
}
