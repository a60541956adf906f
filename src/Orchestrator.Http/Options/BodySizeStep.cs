using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>max_body</c>. A body without a length is counted on its way, not stored.</summary>
internal sealed class BodySizeStep(long bytesMax) : RouteStep
{
    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        edits.BodyLimit = request.Body.Kind == BodyKind.Chunked ? new BodyLimit(bytesMax) : null;
        return request.Body.Length > bytesMax ? new(new BodyLimit(bytesMax).Refusal) : default;
    }
}
