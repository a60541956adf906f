using System.Net;
using System.Text;
using Orchestrator.Execution;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>forward_auth</c>. Only a status from 200 to 299 lets a request pass.</summary>
internal sealed class ForwardAuthStep(ForwardAuth auth) : RouteStep
{
    private const int AttemptsMax = 3, BodyMax = 1 << 20;

    private static readonly OwnAnswer s_down =
        OwnAnswer.Because(503, "the service that checks logins does not answer", 1);

    // Idle connections end soon, because they would delay the drain of a replica.
    private static readonly HttpClient s_client = new(new SocketsHttpHandler
    {
        AllowAutoRedirect = false, UseCookies = false, UseProxy = false, ActivityHeadersPropagator = null,
        ConnectTimeout = TimeSpan.FromSeconds(3), PooledConnectionIdleTimeout = TimeSpan.FromSeconds(1),
        MaxConnectionsPerServer = 256,
        RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
    })
    {
        MaxResponseContentBufferSize = BodyMax,
    };

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(10), s_retry = TimeSpan.FromMilliseconds(200);

    private readonly Uri _url = new(auth.Url);
    private readonly HeaderEdit[] _removals = [.. auth.CopyHeaders.Select(name => HeaderEdit.Set(name, ""))];

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits) =>
        edits.Destination.Auth is { Sleeper: { } sleeper } service
            ? WakeAndCheckAsync(sleeper, service.ServiceId, request, edits)
            : CheckAsync(edits.Destination.Auth, request, edits);

    private async ValueTask<OwnAnswer?> WakeAndCheckAsync(Sleeper sleeper, string id, Request request, RouteEdits edits)
    {
        Destination<HttpBackend>? found = null;
        Destination<HttpBackend>? Find() => found =
            sleeper.Routes.Find(request.Host, request.Path)?.Auth is { } now && now.ServiceId == id ? now : null;
        using var visit = new SleeperVisit(sleeper, isMonitor: false, Find, edits.HasClientLeft);
        while (await visit.AwaitReplicaAsync())
        {
            // A program that has just woken may not listen yet.
            if (await CheckAsync(found, request, edits) is var answer && (answer != s_down || !visit.MayWait()))
                return answer;
            await Task.Delay(s_retry);
        }
        return visit.Answer ?? s_down;
    }

    private async ValueTask<OwnAnswer?> CheckAsync(Destination<HttpBackend>? service, Request request, RouteEdits edits)
    {
        using var limit = new TimeLimit(s_patience);
        // A name without a dot is that of a service. The node's DNS must not answer for one that is missing.
        using var answer = service is not null ? await AskServiceAsync(service, request, edits, limit.Token)
            : _url.Host.AsSpan().ContainsAny('.', ':') ? await AskAsync(null, request, edits, limit.Token) : null;
        if (answer is null or { StatusCode: < HttpStatusCode.OK })
            return s_down;
        if (!answer.IsSuccessStatusCode)
            return new((int)answer.StatusCode, await answer.Content.ReadAsByteArrayAsync(), [.. HeadersOf(answer)]);
        edits.RequestHeaders.Add(_removals);
        edits.RequestHeaders.Add(
            [.. HeadersOf(answer).Where(h => _removals.Any(wanted => Ascii.EqualsIgnoreCase(wanted.Name, h.Name)))]);
        return null;
    }

    private async Task<HttpResponseMessage?> AskServiceAsync(
        Destination<HttpBackend> service, Request request, RouteEdits edits, CancellationToken limit)
    {
        var selection = new BackendSelection();
        while (selection.Attempts < AttemptsMax && !limit.IsCancellationRequested
            && selection.TryEnter(() => service))
        {
            var answer = await AskAsync(selection.Backend, request, edits, limit);
            selection.Leave();
            if (answer is not null)
                return answer;
            selection.Backend!.Shun();
        }
        return null;
    }

    private async Task<HttpResponseMessage?> AskAsync(
        HttpBackend? backend, Request request, RouteEdits edits, CancellationToken limit)
    {
        try
        {
            using var question = AuthQuestion.Create(_url, backend, request, edits);
            return await s_client.SendAsync(question, limit);
        }
        catch (Exception e) when (e is HttpRequestException or FormatException || ConnectionEnds.IsEnd(e))
        {
            return null;
        }
    }

    private static IEnumerable<HeaderEdit> HeadersOf(HttpResponseMessage answer) =>
        from header in answer.Headers.NonValidated.Concat(answer.Content.Headers.NonValidated)
        let name = Encoding.Latin1.GetBytes(header.Key)
        where HeaderKinds.Of(name) is HeaderKind.Other or HeaderKind.ContentType or HeaderKind.Forwarding
        from value in header.Value
        where !value.AsSpan().ContainsAny('\r', '\n', '\0')
        select new HeaderEdit(name, Encoding.Latin1.GetBytes(value), Replaces: false);
}
