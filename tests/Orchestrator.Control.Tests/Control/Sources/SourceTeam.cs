using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Tests.Control.Users;

namespace Orchestrator.Tests.Control.Sources;

/// <summary>Real servers with a scripted node, for the source "shop".</summary>
internal sealed class SourceTeam(TeamCluster cluster) : IAsyncDisposable
{
    public const string Name = "'name':'shop'";

    public TeamCluster Cluster => cluster;

    public ScriptedGitNode Node { get; } = new ScriptedGitNode(cluster);

    public GitSource Source => cluster.State.Sources["shop"];

    public IReadOnlyList<StackApply> Applies => cluster.State.Histories.GetValueOrDefault("shop")?.Applies ?? [];

    public static async Task<SourceTeam> StartAsync(int servers = 1)
    {
        var team = new SourceTeam(await TeamCluster.StartAsync(servers));
        await Wait.UntilAsync(() => SourceSteps.ChooseNodes(team.Cluster.State, "").Count > 0
            && team.Cluster.State.FormatLevel == FormatLevel.Newest);
        team.Node.Push();
        return team;
    }

    public static SourceRequest Request(Action<SourceRequest>? change = null)
    {
        var request = new SourceRequest
        {
            Name = "shop",
            Settings = new GitSettings { Url = "git@forge.invalid:acme/shop", Directory = ".", Stack = "shop" },
        };
        request.Settings.Forge = Forge.None;
        change?.Invoke(request);
        return request;
    }

    /// <summary>Adds the source, and returns its first run.</summary>
    public async Task<GitRun> AddAsync(Action<SourceRequest>? change = null)
    {
        await cluster.Owner.AskAsync("GitSources/AddSource", Request(change));
        return await SyncAsync();
    }

    public async Task<GitRun> SyncAsync()
    {
        await cluster.Owner.AskAsync("GitSources/SyncSource", Name);
        return await AwaitRunAsync();
    }

    public async Task<GitRun> AwaitRunAsync()
    {
        await Wait.UntilAsync(() =>
            Source.Runs is [.., { State: >= GitRunState.Succeeded or GitRunState.AwaitsApproval }]);
        return Source.Runs[^1];
    }

    public Task<string> RefusedAsync(string method, object request, StatusCode status) =>
        cluster.Owner.RefusedAsync($"GitSources/{method}", request, status);

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        await cluster.DisposeAsync();
    }
}
