using System.Text;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;
using Orchestrator.Model.Routes;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>redirect</c>.</summary>
internal sealed class RedirectStep(RouteRedirect redirect) : RouteStep
{
    private readonly RoutePattern? _pattern = RoutePattern.Create(redirect.Url);

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        var target = Encoding.Latin1.GetString([.. request.RawPath, .. request.Query]);
        var url = $"{(edits.IsTls ? "https" : "http")}://{Encoding.Latin1.GetString(request.Authority)}{target}";
        var location = _pattern is null ? redirect.Url.To.TrimEnd('/') + target : _pattern.Replace(url);
        // After 301 and 302, browsers repeat other methods as GET.
        var (permanent, temporary) = request.Head.Method.SequenceEqual("GET"u8) ? (301, 302) : (308, 307);
        return location is null || (location == url && _pattern is not null) ? default
            : new(OwnAnswer.Redirect(location, redirect.Permanent ? permanent : temporary));
    }
}
