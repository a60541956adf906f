using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Outside;

namespace Orchestrator.Control.Forges;

/// <summary>Posts statuses to the forge of one source. It follows no redirect, so the token stays with one server.
/// </summary>
internal sealed class ForgeClient(GitSettings settings) : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(15);
    private static readonly (Forge Kind, string Path)[] s_probes =
        [(Forge.Gitea, "version"), (Forge.Gitlab, "version"), (Forge.Github, "meta")];

    private readonly HttpClient _http = OutsideClient.Create(
        new OutsideOptions { Redirects = Redirects.Refuse, Trust = PrivateRoots.PolicyOf(settings.RootPem) });
    private ForgeSite? _site = ForgeSite.Of(settings);

    /// <summary>Returns null if the forge has the status now.</summary>
    public async Task<StatusFailure?> PostAsync(
        CommitStatus status, string link, string token, CancellationToken cancellation)
    {
        if (FindObstacle(token) is { } obstacle)
            return obstacle;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_patience);
        try
        {
            return await DetectAsync(limit.Token) ?? await SendAsync(status, link, token, limit.Token);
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

    public void Dispose() => _http.Dispose();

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
        request.Headers.Authorization =
            new AuthenticationHeaderValue(_site.Kind == Forge.Gitea ? "token" : "Bearer", token);
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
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
        if (isGitLab && (status.Run.Commit.Tag is { Length: > 0 } tag ? tag : settings.Branch) is { Length: > 0 } name)
            body["ref"] = name;
        return body.ToJsonString();
    }
}
