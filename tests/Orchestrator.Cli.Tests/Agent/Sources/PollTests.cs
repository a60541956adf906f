using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.Agent.Sources;
using Orchestrator.Model;
using Orchestrator.Outside;
using Orchestrator.Tests.Control;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class PollTests : SourceTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_poll_lists_the_commits_of_a_branch_or_of_all_tags(bool needsGit)
    {
        Forge.HasOldProtocol = needsGit;
        var commit = await CommitAsync();
        Remote.Settings.Tags = "*";
        Has((await ListAsync()).Problem, GitProblemKind.NoRef, "has no tags");
        await RunAsync("git tag v1; git tag -a -m Release v2; git branch old/refs/heads/main; git branch main2");
        Assert.Equal([$"refs/tags/v1 {commit}", $"refs/tags/v2 {commit}"], await RefsAsync());
        Assert.Equal("v2", (await ReadAsync(commit, reference: "refs/tags/v2")).Commit.Tag);
        Remote.Settings.Tags = "";
        Assert.Equal([$"{Main} {commit}"], await RefsAsync());
        Remote.Settings.Branch = "";
        Assert.Equal([$"HEAD {commit}"], await RefsAsync());
        Remote.Settings.Branch = "gone";
        Has((await ListAsync()).Problem, GitProblemKind.NoRef, "has no branch gone");
    }

    [Fact]
    public async Task A_usual_poll_is_one_request_without_a_program()
    {
        await CommitAsync();
        Options = Options with { SystemPath = [] };
        Forge.Token = Remote.Secrets.Token = "t0ken";
        (Remote.Settings.Url, Remote.Settings.RootPem) = ($"{Forge.TlsUrl}/shop.git", Forge.CaPem);

        Assert.Single(await RefsAsync());

        Assert.Equal(1, Forge.Requests);
    }

    [Theory]
    [InlineData("")]
    [InlineData("<html>")]
    [InlineData("0032ID HEAD\n")]
    [InlineData("0032ID HEAD\n0000more")]
    [InlineData("ffffID HEAD\n0000")]
    [InlineData("0001")]
    public void An_incomplete_list_of_refs_is_not_used(string answer) =>
        Assert.Null(HttpRefs.Parse(Encoding.UTF8.GetBytes(answer.Replace("ID", new string('a', 40)))));

    [Fact]
    public async Task Too_many_tags_are_refused()
    {
        Options = Options with { Limits = new SourceLimits { Refs = 2 } };
        await RunAsync("commit; git tag a; git tag b; git tag c");
        Remote.Settings.Tags = "*";

        Has((await ListAsync()).Problem, GitProblemKind.BadCommit, "more than 2 branches or tags");
    }

    [Fact]
    public async Task A_token_travels_only_to_a_trusted_server()
    {
        var commit = await CommitAsync();
        Forge.Token = Remote.Secrets.Token = "t0ken";
        Has((await ListAsync()).Problem, GitProblemKind.Denied, "--allow-http");
        Remote.Settings.Url = $"{Forge.TlsUrl}/shop.git";
        Has((await ListAsync()).Problem, GitProblemKind.Unreachable, "--ca-file");
        Assert.Equal(0, Forge.Requests);

        Remote.Settings.RootPem = Forge.CaPem;

        Assert.Null((await ReadAsync(commit)).Problem);
        Assert.Equal(1, (await TestCommands.RunAsync("grep", ["-rE", "t0ken|Basic", Options.DataDirectory])).ExitCode);
        Remote.Secrets.Token = "wrong";
        Has((await ListAsync()).Problem, GitProblemKind.Denied, "--token-file");
    }

    [Fact, Slow(Part.Peers)]
    public async Task The_only_redirect_that_works_is_that_to_the_usual_ending()
    {
        var commit = await CommitAsync();
        Remote.Settings.Url = $"{Forge.Url}/shop";
        Assert.Single(await RefsAsync());
        Assert.Null((await ReadAsync(commit)).Problem);
        var reached = false;
        await using var other = await LoopbackServer.StartAsync(_ =>
        {
            reached = true;
            return Task.CompletedTask;
        });
        Forge.Answer = http =>
        {
            http.Response.Redirect($"{other.Url}/shop.git/info/refs{http.Request.QueryString}");
            return Task.CompletedTask;
        };

        Has((await ListAsync()).Problem, GitProblemKind.Denied, "redirects");
        Assert.False(reached);
    }

    [Fact]
    public async Task A_failing_forge_gives_one_sentence_without_the_token()
    {
        Has((await ListAsync()).Problem, GitProblemKind.Denied, "no such repository");
        (Remote.Secrets.Token, Remote.Settings.AllowsHttp) = ("t0ken", true);
        Forge.Answer = http =>
        {
            (http.Response.StatusCode, http.Response.ContentType) = (500, "text/plain");
            return http.Response.WriteAsync($"t0ken {http.Request.Headers.Authorization}\nmore", http.RequestAborted);
        };
        Has((await ListAsync()).Problem, GitProblemKind.Unreachable, "shop.git: *** Basic ***");
        Remote.Settings.Url = $"http://127.0.0.1:{TestPorts.Next()}/shop.git";
        Has((await ListAsync()).Problem, GitProblemKind.Unreachable, "node worker7 cannot read");
    }

    [Fact]
    public async Task A_silent_forge_ends_at_the_limit()
    {
        Options = Options with { Limits = new SourceLimits { Poll = TimeSpan.FromMilliseconds(200) } };
        Forge.Answer = http => Task.Delay(Timeout.Infinite, http.RequestAborted);

        Has((await ListAsync()).Problem, GitProblemKind.Unreachable, "node worker7 could not read");
    }

    [Fact, Slow(Part.Peers)]
    public async Task Git_uses_the_proxy_of_the_agent()
    {
        var commit = await CommitAsync();
        Options = Options with { Proxy = new EnvironmentProxy(name => name == "HTTP_PROXY" ? Forge.Url : null) };
        Remote.Settings.Url = "http://forge.test/shop.git";

        Assert.Single(await RefsAsync());
        Assert.Null((await ReadAsync(commit)).Problem);
    }

    [Fact]
    public async Task A_missing_program_is_named_with_its_node()
    {
        Options = Options with { SystemPath = [] };

        var problem = (await ListAsync()).Problem;

        Has(problem, GitProblemKind.NoProgram, "node worker7 lacks the program git; run `apt install git`");
        Assert.Equal("git", problem.Detail);
    }

    private async Task<IEnumerable<string>> RefsAsync()
    {
        var listed = await ListAsync();
        Assert.Null(listed.Problem);
        return listed.Refs.Select(each => $"{each.Key} {each.Value}");
    }
}
