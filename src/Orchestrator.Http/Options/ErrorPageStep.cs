using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>error_page</c>. No request waits for the page, because few will need it.</summary>
internal sealed class ErrorPageStep(string version, Func<string, Task<byte[]?>> secrets) : RouteStep
{
    private Task<byte[]?>? _loading;

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        if (_loading is null or { IsCompletedSuccessfully: true, Result: null })
            _loading = secrets(version);
        edits.ErrorPage = _loading is { IsCompletedSuccessfully: true, Result: var page } ? page : null;
        return default;
    }
}
