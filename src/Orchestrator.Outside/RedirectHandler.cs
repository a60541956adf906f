using System.Net;

namespace Orchestrator.Outside;

/// <summary>Follows redirects. Unlike .NET, it keeps the login within one server. The caller gets a redirect that is
/// not safe to follow as the answer.</summary>
internal sealed class RedirectHandler(Redirects rule) : DelegatingHandler
{
    private const int RedirectsMost = 10;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var answer = await base.SendAsync(request, cancellationToken);
        for (var count = 0; count < RedirectsMost && TryRedirect(request, answer); count++)
        {
            answer.Dispose();
            answer = await base.SendAsync(request, cancellationToken);
        }
        return answer;
    }

    private bool TryRedirect(HttpRequestMessage request, HttpResponseMessage answer)
    {
        var from = request.RequestUri!;
        if ((int)answer.StatusCode is not (301 or 302 or 303 or 307 or 308)
            || !Uri.TryCreate(from, answer.Headers.Location, out var to) || !MayGo(request, to))
            return false;
        var (isSame, becomesGet) = (OutsideClient.IsSameServer(from, to), BecomesGet(request, answer.StatusCode));
        if (rule == Redirects.WithinServer && (!isSame || becomesGet))
            return false;
        if (!isSame && !becomesGet && request.Content is not null && rule != Redirects.FollowWithBody)
            return false;
        if (!isSame)
            request.Headers.Authorization = null;
        if (becomesGet)
            (request.Method, request.Content, request.Headers.TransferEncodingChunked) = (HttpMethod.Get, null, null);
        request.RequestUri = to;
        return true;
    }

    private static bool MayGo(HttpRequestMessage request, Uri to) => to.Scheme switch
    {
        "https" => true,
        "http" => request.RequestUri!.Scheme == "http"
            || (request.Options.TryGetValue(OutsideClient.MayUsePlainHttp, out var may) && may),
        _ => false,
    };

    private static bool BecomesGet(HttpRequestMessage request, HttpStatusCode status) => (int)status switch
    {
        301 or 302 => request.Method == HttpMethod.Post,
        303 => request.Method != HttpMethod.Head,
        _ => false,
    };
}
