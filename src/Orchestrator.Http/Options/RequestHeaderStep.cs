using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Sets or removes headers for the replica. Authentication does not see these changes.</summary>
internal sealed class RequestHeaderStep(IEnumerable<KeyValuePair<string, string>> headers) : RouteStep
{
    private readonly HeaderEdit[] _all = [.. headers.Select(h => HeaderEdit.Set(h.Key, h.Value))];

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        edits.RequestHeaders.Add(_all);
        return default;
    }
}
