using Orchestrator.Model;
using Orchestrator.Tests.Control.Sources;
using Orchestrator.Tests.Control.Users;
using Xunit;

namespace Orchestrator.Tests.Control.Previews;

[AfterGate]
public sealed class WayOutTests
{
    private const string Name = "shop.pr-1", Production = "environment: {DB: 'postgres://u:hunter2@db.example.com/a'}";
    private const string Closed = "x-orc-preview: {outside: false}", Open = "x-orc-preview: {outside: true}";

    [Theory]
    [InlineData("", "", "", true), InlineData("", Open, "", true), InlineData(Closed, Open, "preview:outside", true)]
    [InlineData(Open, Closed, "", true), InlineData(Open, "", "", false), InlineData("", "", "preview:outside", false)]
    public async Task Only_the_parent_opens_the_way_out(string ofParent, string ofBranch, string permit, bool isClosed)
    {
        await using var cluster = await TeamCluster.StartAsync();
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop(Production, ofParent));
        if (permit.Length > 0)
            await cluster.Owner.AskAsync("Api/UpdatePolicy", $"'stack':'shop','allow':['{permit}']");

        await cluster.Owner.AskAsync(
            "Api/ApplyCompose", new ComposeProject(cluster.Shop(Production, ofBranch)) { Stack = Name, Asks = true });

        Assert.Equal(isClosed, cluster.State.Networks[$"{Name}_default"].Closed);
        Assert.False(cluster.State.Networks["shop_default"].Closed);
    }

    [Fact]
    public async Task A_running_preview_follows_the_key_of_its_parent()
    {
        await using var cluster = await TeamCluster.StartAsync();
        var preview = new ComposeProject(cluster.Shop(Production)) { Stack = Name };
        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop(Production));
        Assert.Contains("outside: true", $"{(await cluster.Owner.AskAsync("Api/ApplyCompose", preview))["warnings"]}");

        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop(Production, Open));
        Assert.False(cluster.State.Networks[$"{Name}_default"].Closed);

        await cluster.Owner.AskAsync("Api/ApplyCompose", cluster.Shop(Production));
        Assert.True(cluster.State.Networks[$"{Name}_default"].Closed);
    }

    [Fact]
    public async Task A_source_that_switches_previews_on_warns_of_forks()
    {
        await using var team = await SourceTeam.StartAsync();
        await team.Cluster.Owner.AskAsync("Api/ApplyCompose", team.Cluster.Shop(Production));
        var request = SourceTeam.Request(source => source.Token = "token");
        (request.Settings.Previews, request.Settings.PreviewsForks, request.Settings.Forge) = (true, true, Forge.Gitea);
        request.Settings.Adopted.Add("shop");

        var added = await team.Cluster.Owner.AskAsync("GitSources/AddSource", request);

        Assert.Contains("forks are experimental", $"{added["warnings"]}");
    }
}
