using Grpc.Core;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

internal static class BegunStreams
{
    /// <summary>Tells the client that its stream has begun. Headers go out only once, and the admission of a token
    /// may have sent them.</summary>
    public static Task SayBegunAsync(this ServerCallContext context) => context.GetHttpContext().Response.HasStarted
        ? Task.CompletedTask : context.WriteResponseHeadersAsync(new Metadata { { CallFailures.BegunHeader, "1" } });
}
