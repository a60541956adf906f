using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Tests.Control.Forges;
using Xunit;

namespace Orchestrator.Tests.Control.Sources;

/// <summary>Real servers follow the requests of a scripted forge, with a scripted node.</summary>
[AfterGate]
public sealed class PullRunTests : IAsyncLifetime
{
    private readonly ScriptedForge _forge = new ScriptedForge(Forge.Gitea);
    private LoopbackServer _server = null!;
    private SourceTeam _team = null!;

    public async ValueTask InitializeAsync()
    {
        (_server, _team) = (await LoopbackServer.StartAsync(_forge.AnswerAsync), await SourceTeam.StartAsync());
        await _team.AddAsync(request =>
        {
            var settings = request.Settings;
            (request.Token, settings.ForgeUrl, settings.Forge) = ("t0k", _server.Url, Forge.Gitea);
            (settings.AllowsHttp, settings.Previews, settings.PreviewsForks) = (true, true, true);
            settings.PreviewsUseSops = true;
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _team.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_fork_gets_no_key_and_no_token_reaches_the_parent()
    {
        List<StatusCode> answers = [];
        _team.Node.Deploy = async (order, apply) =>
        {
            var client = _team.Cluster.With(order.Token);
            var tried = new[]
            {
                await client.TryAsync("Api/ApplyCompose", _team.Cluster.Shop()),
                await client.TryAsync("Api/ExportStack", "'stack':'shop'"),
                await client.TryAsync("Api/StopStack", "'name':'shop'"),
            };
            lock (answers)
                answers.AddRange(tried.Select(answer => answer.Status));
            await apply();
            return 0;
        };
        Open(1, "command: [own]");
        Open(2, "command: [fork]", isFork: true);
        Open(3, "");
        await PollAsync(() => _team.Source.Pulls.Count(pull => pull.Read == pull.Commit) == 3
            && _team.Source.Runs.All(run => run.HasEnded()));

        Assert.Equal(Enumerable.Repeat(StatusCode.PermissionDenied, 6), answers);
        Assert.Equal(
            ["shop", "shop.pr-1 False", "shop.pr-2 True"],
            _team.Cluster.State.Stacks.Values.Select(stack => $"{stack.Name} {stack.Preview?.Untrusted}".Trim()));
        var remotes = _team.Node.Orders.Select(order => (order as ReadOrder)?.Remote ?? ((DeployOrder)order).Remote)
            .ToLookup(remote => remote.Purpose, remote => remote.Secrets.AgeIdentities.Count);
        Assert.Equal([0, 0, 0], remotes[GitPurpose.Fork]);
        Assert.Equal([1, 1, 1, 1, 1], remotes[GitPurpose.Pull]);

        _forge.Pulls[2]["state"] = "closed";
        await PollAsync(() => !_team.Cluster.State.Stacks.ContainsKey("shop.pr-2"));
        Assert.Equal(["shop", "shop.pr-1"], _team.Cluster.State.Stacks.Keys);
    }

    [Fact]
    public async Task Hanging_previews_and_a_hanging_forge_delay_no_commit_of_the_branch()
    {
        var end = new TaskCompletionSource<bool>();
        _team.Node.Deploy = async (order, apply) =>
        {
            await (order.Preview.Length > 0 ? end.Task : apply());
            return 0;
        };
        for (var number = 1; number <= 6; number++)
            Open(number, $"command: [c{number}]");
        await PollAsync(() => _team.Source.Runs.Count(run => run.Pull is not null) == 6);
        _forge.Disturb = _ => end.Task;

        var commit = _team.Node.Push("command: [urgent]");
        await PollAsync(() => _team.Source.FindStack("shop")!.Deployed.Id == commit);

        Assert.Equal(PullRules.RunsAtOnce, _team.Source.Runs.Count(run => run.IsUnderWay()));
        end.SetResult(true);
    }

    [Theory, InlineData(true, "*"), InlineData(false, null)]
    public async Task The_build_of_a_fork_reaches_no_private_network(bool isFork, string? allowed)
    {
        string? chosen = null;
        _team.Node.Deploy = async (order, apply) =>
        {
            var client = _team.Cluster.With(order.Token);
            chosen = $"{await client.AskAsync("Builders/Choose", "'stack':'shop.pr-1','hasAgent':true")}";
            await apply();
            return 0;
        };
        Open(1, "command: [other]", isFork);

        await PollAsync(() => chosen is not null);

        Assert.Equal(allowed, ChooseBuilderResponse.Parser.ParseJson(chosen).Egress?.Allowed.Single());
    }

    [Fact]
    public async Task A_fork_chooses_neither_its_domain_nor_its_life()
    {
        const string Settings = "x-orc-preview: {domain: stranger.test, lives: 30d}";
        var withHost = StatusCode.Unknown;
        _team.Node.Deploy = async (order, _) =>
        {
            async Task<StatusCode> ApplyAsync(string keys) => (await _team.Cluster.With(order.Token).TryAsync(
                "Api/ApplyCompose",
                new ComposeProject(_team.Cluster.Shop(keys, Settings)) { Stack = "shop.pr-1" })).Status;
            withHost = await ApplyAsync("x-orc-http: {host: stranger.test, port: 80}");
            return (int)await ApplyAsync("");
        };
        Open(1, "command: [fork]", isFork: true);

        await PollAsync(() => _team.Cluster.State.Stacks.ContainsKey("shop.pr-1"));

        Assert.Equal(new PreviewSettings(), _team.Cluster.State.Stacks["shop.pr-1"].Spec.Preview);
        Assert.Equal(StatusCode.InvalidArgument, withHost);
    }

    [Fact]
    public async Task A_stack_that_equals_the_branch_gets_no_preview_from_an_outdated_base()
    {
        _forge.Open(1, _team.Node.Commit(""), false)["merge_base"] = _team.Node.Commit("command: [older]");

        await PollAsync(() => _team.Source.Pulls.Any(pull => pull.Read == pull.Commit));

        Assert.DoesNotContain(_team.Source.Runs, run => run.Pull is not null);
    }

    private void Open(int number, string keys, bool isFork = false) =>
        _forge.Open(number, _team.Node.Commit(keys), isFork)["merge_base"] = _team.Source.Head.Id;

    private async Task PollAsync(Func<bool> isDone)
    {
        await _team.Cluster.Owner.AskAsync("GitSources/SyncSource", SourceTeam.Name);
        await Wait.UntilAsync(isDone);
    }
}
