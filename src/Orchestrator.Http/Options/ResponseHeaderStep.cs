using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>response_headers</c> and <c>hsts</c>. It comes first, so that refusals have them.</summary>
internal sealed class ResponseHeaderStep(RouteOptions options) : RouteStep
{
    private readonly HeaderEdit[] _always = [.. options.ResponseHeaders.Select(h => HeaderEdit.Set(h.Key, h.Value))];

    private readonly HeaderEdit? _hsts = options.Hsts is not { } hsts ? null : HeaderEdit.Set(
        "Strict-Transport-Security",
        $"max-age={hsts.MaxAgeMs / 1000}{(hsts.Subdomains ? "; includeSubDomains" : "")}"
        + (hsts.Preload ? "; preload" : ""));

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        if (_hsts is not null && edits.IsTls)
            edits.ResponseHeaders.Add(_hsts);
        edits.ResponseHeaders.Add(_always);
        return default;
    }
}
