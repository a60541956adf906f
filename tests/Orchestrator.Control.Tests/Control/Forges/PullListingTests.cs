using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Forges;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Xunit;

namespace Orchestrator.Tests.Control.Forges;

public sealed class PullListingTests
{
    private static readonly string s_commit = new string('a', 40);

    private readonly GitSource _source = new GitSource { Settings = new GitSettings { AllowsHttp = true } };
    private readonly HashSet<int> _previewed = [];
    private ScriptedForge _forge = null!;

    public PullListingTests() => Use(Forge.Gitea);

    [Theory]
    [InlineData(Forge.Github, "/api/v3/repos/a/b/pulls?state=open&per_page=50&page=1", "pull", "/a/b/pull/7")]
    [InlineData(Forge.Gitea, "/api/v1/repos/a/b/pulls?state=open&limit=50&page=1", "pull", "/a/b/pulls/7")]
    [InlineData(
        Forge.Gitlab, "/api/v4/projects/a%2Fb/merge_requests?state=opened&per_page=50&page=1", "merge-requests",
        "/a/b/-/merge_requests/7")]
    public async Task Each_forge_lists_its_requests_without_forks_and_other_targets(
        Forge kind, string request, string refs, string page)
    {
        Use(kind);
        _source.Settings.Branch = "main";
        _forge.Open(7, s_commit);
        _forge.Open(8, s_commit, isFork: true);
        _forge.Open(9, s_commit, target: "next");

        var pull = Assert.Single((await ListAsync()).News.Open);

        Assert.Equal(request, _forge.Requests.First());
        Assert.Equal((7, s_commit, new string('b', 40)), (pull.Number, pull.Commit, pull.Base));
        Assert.Equal(($"refs/{refs}/7/head", "Try  it", "try"), (pull.Ref, pull.Title, pull.Branch));
        Assert.EndsWith(page, pull.Url);
        _source.Pulls.Add(new GitPull(pull) { Read = s_commit });
        _forge.Pulls[7]["state"] = kind == Forge.Gitlab ? "merged" : "closed";
        Assert.Equal([7], (await ListAsync()).News.Closed);
    }

    [Theory]
    [InlineData("repo", null)]
    [InlineData("label", "")]
    [InlineData("ref", "refs/pull/7/head")]
    public async Task A_request_without_a_branch_in_the_repository_is_a_fork(string key, string? value)
    {
        _source.Settings.PreviewsForks = true;
        _forge.Open(7, s_commit)["head"]![key] = value;

        Assert.True(Assert.Single((await ListAsync()).News.Open).IsFork);
    }

    [Theory]
    [InlineData(7, 30, 30, 5)]
    [InlineData(100, 600, 500, 10)]
    public async Task Pages_are_read_up_to_a_limit(int pageMost, int open, int found, int requests)
    {
        _forge.PageMost = pageMost;
        for (var number = 1; number <= open; number++)
            _forge.Open(number, s_commit);

        Assert.Equal(found, (await ListAsync()).News.Open.Count);
        Assert.Equal(requests, _forge.Requests.Count);
    }

    [Fact]
    public async Task A_request_that_the_list_lacks_stays_unless_the_forge_calls_it_closed()
    {
        _source.Pulls.Add(Enumerable.Range(1, 5).Select(number => new GitPull { Number = number }));
        _previewed.UnionWith([1, 2, 3, 4]);
        _forge.Open(1, s_commit);
        _forge.Unlisted.Add(1);
        _forge.Open(2, s_commit)["state"] = "locked";
        _forge.Open(3, s_commit)["state"] = "closed";

        var (news, failure) = await ListAsync();

        Assert.Null(failure);
        Assert.Equal([3, 5], news.Closed.Order());
    }

    [Theory]
    [InlineData(503, "[]")]
    [InlineData(401, "[]")]
    [InlineData(404, "[]")]
    [InlineData(301, "[]")]
    [InlineData(200, "[]")]
    [InlineData(200, "")]
    [InlineData(200, "{}")]
    [InlineData(200, "[1]")]
    [InlineData(200, "[{\"number\": 7, \"state\": \"clo")]
    [InlineData(200, "<html>Please log in</html>")]
    public async Task A_forge_that_fails_closes_nothing(int status, string body)
    {
        _source.Pulls.Add(new GitPull { Number = 7 });
        _forge.Disturb = async http =>
        {
            http.Response.StatusCode = status;
            await http.Response.WriteAsync(body);
            return true;
        };

        var (news, failure) = await ListAsync();

        Assert.Empty(news.Closed);
        Assert.Contains("previews stay as they are", PullFailures.ToFinding(_source, failure)?.Problem);
    }

    [Theory]
    [InlineData(200, 'c')]
    [InlineData(403, 'b')]
    public async Task GitHub_is_asked_for_the_merge_base_if_the_token_may_do_that(int status, char expected)
    {
        Use(Forge.Github);
        _forge.MergeBase = new string('c', 40);
        _forge.Open(7, s_commit);
        _forge.Disturb = http => Task.FromResult(
            http.Request.Path.Value!.Contains("/compare/") && (http.Response.StatusCode = status) != 200);

        Assert.Equal(new string(expected, 40), Assert.Single((await ListAsync()).News.Open).Base);
        Assert.Contains($"/api/v3/repos/a/b/compare/{new string('b', 40)}...{s_commit}?per_page=1", _forge.Requests);
    }

    [Fact]
    public async Task A_request_waits_until_GitLab_names_its_merge_base()
    {
        Use(Forge.Gitlab);
        _forge.Open(7, s_commit)["diff_refs"] = null;
        Assert.Empty((await ListAsync()).News.Open);

        _forge.Open(7, s_commit);

        Assert.Single((await ListAsync()).News.Open);
    }

    [Theory]
    [InlineData(Forge.Github, "user", """{"login": "dependabot[bot]", "type": "Bot"}""", "Dependabot[bot]")]
    [InlineData(Forge.Gitlab, "author", """{"username": "project_7_bot_1a2b"}""", "project_7_bot_1a2b")]
    [InlineData(Forge.Gitea, "user", """{"login": "renovate"}""", "renovate")]
    public async Task The_request_of_a_bot_is_a_fork_until_a_setting_names_the_bot(
        Forge kind, string key, string author, string name)
    {
        Use(kind);
        _forge.Open(7, s_commit)[key] = JsonNode.Parse(author);
        _forge.Open(8, s_commit)[key] = JsonNode.Parse("""{"login": "abbot", "username": "abbot"}""");
        Assert.Equal(8, Assert.Single((await ListAsync()).News.Open).Number);

        _source.Settings.PreviewBots.Add(name);

        Assert.Equal([false, false], (await ListAsync()).News.Open.Select(pull => pull.IsFork));
    }

    [Fact]
    public async Task An_unchanged_list_costs_nothing_and_a_used_up_limit_is_obeyed()
    {
        await using var server = await LoopbackServer.StartAsync(_forge.AnswerAsync);
        _source.Settings.Url = $"{server.Url}/a/b.git";
        using var client = new ForgeClient(_source.Settings);
        _forge.Open(7, s_commit);
        Assert.Equal((await ListAsync(client)).News, (await ListAsync(client)).News);
        Assert.Equal(1, _forge.Unchanged);

        _forge.Disturb = http =>
        {
            (http.Response.StatusCode, http.Response.Headers["x-ratelimit-remaining"]) = (403, "0");
            http.Response.Headers["x-ratelimit-reset"] = $"{DateTimeOffset.UtcNow.AddMinutes(30).ToUnixTimeSeconds()}";
            return Task.FromResult(true);
        };

        Assert.InRange((await ListAsync(client)).Failure!.AskedPause.TotalMinutes, 25, 30);
    }

    private void Use(Forge kind) => _forge = new ScriptedForge(_source.Settings.Forge = kind);

    private async Task<(ListPulls News, StatusFailure? Failure)> ListAsync()
    {
        await using var server = await LoopbackServer.StartAsync(_forge.AnswerAsync);
        _source.Settings.Url = $"{server.Url}/a/b.git";
        using var client = new ForgeClient(_source.Settings);
        return await ListAsync(client);
    }

    private Task<(ListPulls News, StatusFailure? Failure)> ListAsync(ForgeClient client) =>
        new PullListing(client, _source, "t0k", _previewed).RunAsync(ServerGroup.Deadline);
}
