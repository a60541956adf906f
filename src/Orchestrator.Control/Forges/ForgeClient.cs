using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Outside;

namespace Orchestrator.Control.Forges;

/// <summary>Calls the forge of one source. It follows no redirect, so the token stays with one server.</summary>
internal sealed class ForgeClient(GitSettings settings) : IDisposable
{
    private const int AnswerBytesMost = 16 << 20;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);
    private static readonly (Forge Kind, string Path)[] s_probes =
        [(Forge.Gitea, "version"), (Forge.Gitlab, "version"), (Forge.Github, "meta")];

    private readonly HttpClient _http = OutsideClient.Create(
        new OutsideOptions { Redirects = Redirects.Refuse, Trust = PrivateRoots.PolicyOf(settings.RootPem) });
    private ForgeSite? _site = ForgeSite.Of(settings);

    /// <summary>Returns null if the forge has the status now.</summary>
    public Task<StatusFailure?> PostAsync(
        CommitStatus status, string link, string token, CancellationToken cancellation) =>
        CallAsync(token, limit => SendAsync(status, link, token, limit), cancellation);

    /// <summary>Returns null if <paramref name="read"/> has got the answer, and whether a next page exists.</summary>
    public Task<StatusFailure?> GetAsync(
        Func<ForgeSite, string> url, string token, Action<ForgeSite, JsonElement, bool> read,
        CancellationToken cancellation) =>
        CallAsync(token, limit => ReadAsync(url(_site!), token, read, limit), cancellation);

    public void Dispose() => _http.Dispose();

    private async Task<StatusFailure?> CallAsync(
        string token, Func<CancellationToken, Task<StatusFailure?>> call, CancellationToken cancellation)
    {
        if (FindObstacle(token) is { } obstacle)
            return obstacle;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_patience);
        try
        {
            return await DetectAsync(limit.Token) ?? await call(limit.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            return new StatusFailure(StatusFault.Down, $"{_site!.Pages} cannot be reached: {OutsideReason.Of(e)}");
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return new StatusFailure(
                StatusFault.Down, $"{_site!.Pages} does not answer within {s_patience.TotalSeconds} s");
        }
    }

    private StatusFailure? FindObstacle(string token)
    {
        if (_site is null)
            return new StatusFailure(StatusFault.Address, "the address of the forge is invalid");
        if (_site.IsPlainHttp && !settings.AllowsHttp)
            return new StatusFailure(StatusFault.PlainHttp, $"the token would go to {_site.Pages} without TLS");
        return token.Length > 0 && token.All(c => c is > ' ' and <= '~') ? null
            : new StatusFailure(StatusFault.Token, "the token has characters that an HTTP header cannot contain");
    }

    // The questions have no token, because the server may turn out to be no forge.
    private async Task<StatusFailure?> DetectAsync(CancellationToken cancellation)
    {
        if (_site!.Kind != Forge.Unknown)
            return null;
        foreach (var (kind, path) in s_probes)
        {
            var url = new Uri($"{(_site with { Kind = kind }).Api}/{path}");
            using var answer = await _http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (Recognize(answer, kind) is not Forge.Unknown and var found)
            {
                _site = _site with { Kind = found };
                return null;
            }
            if ((int)answer.StatusCode is 429 or >= 500)
                return new StatusFailure(StatusFault.Down, $"{_site.Pages} answers with {(int)answer.StatusCode}");
        }
        return new StatusFailure(StatusFault.Address, $"{_site.Pages} answers like none of the known forges");
    }

    // A private forge refuses the question, but only at a path of its own API.
    private static Forge Recognize(HttpResponseMessage answer, Forge asked)
    {
        if (answer.Headers.Contains("X-GitHub-Request-Id"))
            return Forge.Github;
        if (answer.Headers.Contains("X-Gitlab-Meta"))
            return Forge.Gitlab;
        var isJson = answer.Content.Headers.ContentType?.MediaType == "application/json";
        return isJson && (int)answer.StatusCode is 200 or 401 or 403 ? asked : Forge.Unknown;
    }

    private async Task<StatusFailure?> SendAsync(
        CommitStatus status, string link, string token, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, _site!.StatusUrl(status.Run.Commit.Id));
        request.Content = new StringContent(BodyOf(status, link), new MediaTypeHeaderValue("application/json"));
        using var answer = await SendAsync(request, token, cancellation);
        return await JudgeAsync(answer, token, cancellation);
    }

    private async Task<StatusFailure?> ReadAsync(
        string url, string token, Action<ForgeSite, JsonElement, bool> read, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        using var answer = await SendAsync(request, token, cancellation);
        if (!answer.IsSuccessStatusCode)
            return await JudgeAsync(answer, token, cancellation);
        await answer.Content.LoadIntoBufferAsync(AnswerBytesMost, cancellation);
        var hasNext = answer.Headers.TryGetValues("Link", out var links)
            && links.Any(link => link.Contains("rel=\"next\"", StringComparison.Ordinal));
        try
        {
            using var json = JsonDocument.Parse(await answer.Content.ReadAsByteArrayAsync(cancellation));
            read(_site!, json.RootElement, hasNext);
            return null;
        }
        catch (JsonException)
        {
            return new StatusFailure(StatusFault.Down, $"the answer of {_site!.Pages} is cut off or invalid");
        }
    }

    private Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, string token, CancellationToken cancellation)
    {
        request.Headers.Authorization =
            new AuthenticationHeaderValue(_site!.Kind == Forge.Gitea ? "token" : "Bearer", token);
        return _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
    }

    private static async Task<StatusFailure?> JudgeAsync(
        HttpResponseMessage answer, string token, CancellationToken cancellation)
    {
        var reason = await OutsideReason.OfAsync(answer, cancellation);
        return StatusFailure.Of(
            (int)answer.StatusCode, reason.Replace(token, "...", StringComparison.Ordinal),
            RateLimitRule.AskedBy(answer));
    }

    private string BodyOf(CommitStatus status, string link)
    {
        var isGitLab = _site!.Kind == Forge.Gitlab;
        var body = new JsonObject
        {
            ["state"] = _site.WordOf(status.Run.State), [isGitLab ? "name" : "context"] = status.Context,
            ["description"] = status.Description,
        };
        if (link.Length > 0)
            body["target_url"] = link;
        // GitLab would otherwise choose any branch that has the commit.
        var name = status.Run.Commit.Tag is { Length: > 0 } tag ? tag : status.Branch ?? settings.Branch;
        if (isGitLab && name.Length > 0)
            body["ref"] = name;
        return body.ToJsonString();
    }
}
