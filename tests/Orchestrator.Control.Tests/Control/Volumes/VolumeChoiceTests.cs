using Orchestrator.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

[AfterGate]
public sealed class VolumeChoiceTests
{
    [Fact]
    public async Task The_choice_of_a_rival_concerns_all_volumes_of_the_slot_and_deletes_nothing()
    {
        await using var cluster = await StartAsync();
        await cluster.AddRivalAsync();

        var plan = await KeepAsync(cluster, "c");
        Assert.Equal([Data, Log], plan.Volumes);
        Assert.Equal(["a"], plan.GivenUp);
        Assert.Contains("changed meanwhile", await RefusalAsync(() => KeepAsync(cluster, "a", plan.Token)));
        Assert.Equal(["a", "c"], cluster.Holders());

        await KeepAsync(cluster, "c", plan.Token);
        await cluster.RunsOnAsync("c");
        Assert.All([Data, Log], name => Assert.True(cluster.Copy("a", name) is { LeftBehind: true, Held: "" }));
        Assert.Empty(cluster["a"].Got(VolumeVerb.VolumeRemove));
    }

    [Fact]
    public async Task The_choice_of_older_files_ends_the_epoch_of_the_newer_copy()
    {
        await using var cluster = await StartAsync();
        await cluster.RollBackAsync();
        var epoch = cluster.Group.Record.Epoch;

        var done = await KeepAsync(cluster, "a", (await KeepAsync(cluster, "a")).Token);

        await cluster.RunsOnAsync("a");
        Assert.Equal(["b"], done.GivenUp);
        Assert.All(cluster.Group.Copies, copy => Assert.True(copy.Standby.Epoch > epoch));
    }

    [Fact]
    public async Task Files_that_the_node_refuses_can_be_chosen_and_the_right_ones_need_no_choice()
    {
        await using var cluster = await StartAsync();
        Assert.Contains("needs no choice", await RefusalAsync(() => KeepAsync(cluster, "a")));
        cluster["a"].Found.Identity = new DataIdentity { Id = "other", Generation = 4, Lineage = { "mark" } };

        await KeepAsync(cluster, "a", (await KeepAsync(cluster, "a")).Token);

        Assert.Equal(("other", 5UL), (cluster.Copy("a").Identity.Id, cluster.Copy("a").Identity.Generation));
    }

    [Fact]
    public async Task A_node_that_is_down_or_lacks_the_files_cannot_be_chosen()
    {
        await using var cluster = await StartAsync(losesOwner: true);
        await cluster.AddRivalAsync();
        await cluster.LoseOwnerAsync();
        cluster["c"].Found = new FoundFiles();

        Assert.Contains("node a is down", await RefusalAsync(() => KeepAsync(cluster, "a")));
        Assert.Contains("is not on node b", await RefusalAsync(() => KeepAsync(cluster, "b")));
        Assert.Contains("node c has no files", await RefusalAsync(() => KeepAsync(cluster, "c")));
        Assert.Contains("choose one with --node", await RefusalAsync(() => KeepAsync(cluster, "")));
    }

    private static async Task<KeepVolumeResponse> KeepAsync(StandbyCluster cluster, string node, string token = "") =>
        await cluster.Api.KeepVolumeAsync(
            new KeepVolumeRequest { Name = Data, Node = node, Token = token }, cancellationToken: Stop);
}
