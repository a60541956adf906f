using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using Orchestrator.Control.Trust;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Outside;

namespace Orchestrator.Control.Forges;

/// <summary>Calls the forge of one source. It follows no redirect to another server, so the token stays there.
/// </summary>
internal sealed class ForgeClient(GitSettings settings) : IDisposable
{
    private const int AnswerBytesMost = 16 << 20, KeptAnswerLimit = 100;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);
    private static readonly (Forge Kind, string Path)[] s_probes =
        [(Forge.Gitea, "version"), (Forge.Gitlab, "version"), (Forge.Github, "meta")];

    private readonly HttpClient _http = OutsideClient.Create(
        new OutsideOptions { Redirects = Redirects.WithinServer, Trust = PrivateRoots.PolicyOf(settings.RootPem) });

    // GitHub does not count a request whose answer is unchanged.
    private readonly Dictionary<string, (EntityTagHeaderValue Tag, object Value)> _kept = [];
    private ForgeSite? _site = ForgeSite.Of(settings);

    /// <summary>Returns null if the forge has the status now.</summary>
    public Task<StatusFailure?> PostAsync(
        CommitStatus status, string link, string token, CancellationToken cancellation) =>
        CallAsync(token, limit => SendAsync(status, link, token, limit), cancellation);

    /// <param name="read">Gets the answer, and whether a next page exists. Its result may be returned again.</param>
    public async Task<(T? Value, StatusFailure? Failure)> GetAsync<T>(
        Func<ForgeSite, string> url, string token, Func<ForgeSite, JsonElement, bool, T> read,
        CancellationToken cancellation)
        where T : class
    {
        (T? Value, StatusFailure? Failure) answer = default;
        var failure = await CallAsync(
            token, async limit => (answer = await ReadAsync(url(_site!), token, read, limit)).Failure, cancellation);
        return (answer.Value, failure);
    }

    public void Dispose() => _http.Dispose();

    private async Task<StatusFailure?> CallAsync(
        string token, Func<CancellationToken, Task<StatusFailure?>> call, CancellationToken cancellation)
    {
        if (FindObstacle(token) is { } obstacle)
            return obstacle;
        using var limit = new TimeLimit(s_patience, cancellation);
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
        foreach (var (url, body) in new StatusPosts(_site!, settings, status, link).List())
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, url);
            request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
            using var answer = await SendAsync(request, token, cancellation);
            if (await JudgeAsync(answer, token, cancellation) is not { } failure)
                continue;
            // GitLab refuses the status of a branch to which the token may not push.
            var isOfBranch = _site!.Kind == Forge.Gitlab && answer.StatusCode == HttpStatusCode.Forbidden;
            return isOfBranch && failure.Fault == StatusFault.Token ? failure with { Fault = StatusFault.Branch }
                : failure;
        }
        return null;
    }

    private async Task<(T? Value, StatusFailure? Failure)> ReadAsync<T>(
        string url, string token, Func<ForgeSite, JsonElement, bool, T> read, CancellationToken cancellation)
        where T : class
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (_kept.TryGetValue(url, out var kept))
            request.Headers.IfNoneMatch.Add(kept.Tag);
        using var answer = await SendAsync(request, token, cancellation);
        if (answer.StatusCode == HttpStatusCode.NotModified && kept.Value is T unchanged)
            return (unchanged, null);
        if (!answer.IsSuccessStatusCode)
            return (null, await JudgeAsync(answer, token, cancellation));
        await answer.Content.LoadIntoBufferAsync(AnswerBytesMost, cancellation);
        var hasNext = answer.Headers.TryGetValues("Link", out var links)
            && links.Any(link => link.Contains("rel=\"next\"", StringComparison.Ordinal));
        try
        {
            using var json = JsonDocument.Parse(await answer.Content.ReadAsByteArrayAsync(cancellation));
            return (Keep(url, answer.Headers.ETag, read(_site!, json.RootElement, hasNext)), null);
        }
        catch (JsonException)
        {
            return (null, new StatusFailure(StatusFault.Down, $"the answer of {_site!.Pages} is cut off or invalid"));
        }
    }

    private T Keep<T>(string url, EntityTagHeaderValue? tag, T value)
        where T : class
    {
        if (_kept.Count >= KeptAnswerLimit)
            _kept.Clear();
        if (tag is not null)
            _kept[url] = (tag, value);
        return value;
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
}
