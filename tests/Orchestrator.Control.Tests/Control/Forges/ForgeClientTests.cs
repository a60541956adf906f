using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Control.Forges;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Control.Forges;

/// <summary>GitHub and GitLab cannot run here, so a server on loopback answers for them.</summary>
public sealed class ForgeClientTests
{
    private const string Token = "t0k";

    private static readonly CommitStatus s_failed = new(
        new GitRun { Commit = new GitCommit { Id = "c0" }, State = GitRunState.Failed }, "orc/web", "Failed", []);

    private readonly ConcurrentQueue<string> _requests = [];

    [Theory]
    [InlineData("/api/v1/version", 200, "", "/api/v1/repos/a/b/statuses/c0 token t0k", "'failure','context'", "")]
    [InlineData("/api/v1/version", 403, "", "/api/v1/repos/a/b/statuses/c0 token t0k", "'failure','context'", "")]
    [InlineData(
        "/api/v4/version", 401, "", "/api/v4/projects/a%2Fb/statuses/c0 Bearer t0k", "'failed','name'",
        ",'ref':'main'")]
    [InlineData(
        "", 0, "X-GitHub-Request-Id", "/api/v3/repos/a/b/statuses/c0 Bearer t0k", "'failure','context'", "")]
    public async Task An_unknown_forge_is_asked_once_and_without_the_token(
        string path, int status, string header, string post, string words, string rest)
    {
        await using var forge = await StartAsync(context =>
        {
            context.Response.Headers[header.Length > 0 ? header : "X-Other"] = "1";
            context.Response.ContentType = "application/json";
            context.Response.StatusCode = context.Request.Path == path ? status : 404;
            if (context.Request.Method == "POST")
                context.Response.StatusCode = 201;
        });
        using var client = new ForgeClient(SettingsOf(forge, Forge.Unknown));

        Assert.Null(await PostAsync(client));
        Assert.Null(await PostAsync(client));

        var expected = $"{post} {{'state':{words}:'orc/web','description':'Failed','target_url':'https://d'{rest}}}";
        Assert.Equal([expected, expected], _requests.TakeLast(2));
        Assert.DoesNotContain(_requests.SkipLast(2), request => request.Contains(Token));
    }

    [Theory]
    [InlineData(200, StatusFault.Address)]
    [InlineData(503, StatusFault.Down)]
    public async Task A_server_that_is_no_forge_gets_no_token(int status, StatusFault fault)
    {
        await using var pages = await StartAsync(context => context.Response.StatusCode = status);
        using var client = new ForgeClient(SettingsOf(pages, Forge.Unknown));

        Assert.Equal(fault, (await PostAsync(client))?.Fault);
        Assert.DoesNotContain(_requests, request => request.Contains(Token));
    }

    [Theory]
    [InlineData(302)]
    [InlineData(307)]
    public async Task A_redirect_to_another_server_is_not_followed(int status)
    {
        await using var other = await StartAsync(_ => { });
        await using var forge = await StartAsync(context =>
            (context.Response.StatusCode, context.Response.Headers.Location) = (status, other.Url));
        using var client = new ForgeClient(SettingsOf(forge, Forge.Gitea));

        Assert.Equal(StatusFault.Address, (await PostAsync(client))?.Fault);
        Assert.Single(_requests);
    }

    [Theory]
    [InlineData(307, null)]
    [InlineData(301, StatusFault.Address)]
    public async Task A_status_follows_a_renamed_repository_unless_it_would_lose_its_body(int code, StatusFault? fault)
    {
        await using var forge = await StartAsync(http =>
            (http.Response.StatusCode, http.Response.Headers.Location) = (_requests.Count > 1 ? 201 : code, "/7"));
        using var client = new ForgeClient(SettingsOf(forge, Forge.Github));

        Assert.Equal(fault, (await PostAsync(client))?.Fault);
        Assert.Equal(fault is null, _requests.Last().StartsWith("/7 Bearer t0k {'state'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(GitRunState.Deploying, false, "")]
    [InlineData(GitRunState.Succeeded, false, "/api/v4/projects/a%2Fb/merge_requests/7/notes")]
    [InlineData(GitRunState.Succeeded, true, "/api/v4/projects/a%2Fb/statuses/c0")]
    public async Task A_preview_joins_a_pipeline_of_GitLab_only_on_request(GitRunState state, bool joins, string path)
    {
        await using var forge = await StartAsync(_ => { });
        using var client =
            new ForgeClient(new GitSettings(SettingsOf(forge, Forge.Gitlab)) { PreviewsPostStatuses = joins });
        var run = new GitRun(s_failed.Run) { State = state, Pull = new GitPullOrigin { Number = 7 } };

        Assert.Null(await client.PostAsync(s_failed with { Run = run }, "https://d", Token, ServerGroup.Deadline));

        Assert.Equal(path, string.Concat(_requests.Select(request => request.Split(' ')[0])));
        Assert.All(_requests, request => Assert.Contains("https://d", request));
    }

    [Fact]
    public async Task GitLab_gets_a_new_pending_status_for_an_approval_and_may_refuse_one_branch()
    {
        await using var forge = await StartAsync(http => http.Response.StatusCode = _requests.Count > 2 ? 403 : 201);
        using var client = new ForgeClient(SettingsOf(forge, Forge.Gitlab));
        var run = new GitRun(s_failed.Run) { State = GitRunState.AwaitsApproval };

        Assert.Null(await client.PostAsync(s_failed with { Run = run }, "", Token, ServerGroup.Deadline));

        Assert.Equal(["canceled", "pending"], _requests.Select(request => request.Split('\'')[3]));
        Assert.Equal(StatusFault.Branch, (await PostAsync(client))?.Fault);
    }

    [Fact]
    public async Task Plain_http_needs_its_setting_and_a_token_must_fit_a_header()
    {
        await using var forge = await StartAsync(_ => { });
        using var strict = new ForgeClient(new GitSettings(SettingsOf(forge, Forge.Unknown)) { AllowsHttp = false });
        using var client = new ForgeClient(SettingsOf(forge, Forge.Gitea));

        Assert.Equal(StatusFault.PlainHttp, (await PostAsync(strict))?.Fault);
        Assert.Equal(StatusFault.Token, (await PostAsync(client, "a\r\nb: c"))?.Fault);
        Assert.Empty(_requests);
    }

    [Fact]
    public async Task A_refusal_does_not_quote_the_token()
    {
        await using var forge = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 401;
            return context.Response.WriteAsync($"bad {context.Request.Headers.Authorization}");
        });
        using var client = new ForgeClient(SettingsOf(forge, Forge.Gitea));

        Assert.Equal(
            new StatusFailure(StatusFault.Token, "the forge answers with 401 Unauthorized: bad token ..."),
            await PostAsync(client));
    }

    private static GitSettings SettingsOf(LoopbackServer forge, Forge kind) =>
        new() { Url = $"{forge.Url}/a/b.git", Forge = kind, AllowsHttp = true, Branch = "main" };

    private static Task<StatusFailure?> PostAsync(ForgeClient client, string token = Token) =>
        client.PostAsync(s_failed, "https://d", token, ServerGroup.Deadline);

    private Task<LoopbackServer> StartAsync(Action<HttpContext> answer) => LoopbackServer.StartAsync(async context =>
    {
        using var body = new StreamReader(context.Request.Body);
        var target = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        var text = (await body.ReadToEndAsync()).Replace('"', '\'');
        _requests.Enqueue($"{target} {context.Request.Headers.Authorization} {text}");
        answer(context);
    });
}
