using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Gives the same response to each request.</summary>
internal sealed class FixedStep(OwnAnswer answer) : RouteStep
{
    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits) => new(answer);
}
