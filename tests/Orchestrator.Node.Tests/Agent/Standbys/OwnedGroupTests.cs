using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Engine.Containers;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Agent.Standbys;

/// <summary>An owner never sends older files than those of its standby, and takes extensions only from that node.
/// </summary>
[AfterGate]
public sealed class OwnedGroupTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restarted_owner_sends_again_unless_its_pool_is_an_older_one(bool isRolledBack)
    {
        await using var lab = await PoolLab.OpenAsync();
        var volumes = lab.Engine.Volumes;
        volumes.CreatePooled("data");
        var first = await WriteAndCopyAsync(lab, null);
        var file = Assert.Single(Directory.GetFiles(Path.GetFullPath(volumes.Pool.LiveDirectory + "/../.."), ".pool*"));
        var image = Path.Combine(lab.Options.RunDirectory, "image");
        CopyPool(lab, file, image);
        var second = await WriteAndCopyAsync(lab, first);
        Assert.Equal("", second.Error);
        if (isRolledBack)
            CopyPool(lab, image, file);

        // Snapshots of its own do not let the owner catch up.
        await WriteAndCopyAsync(lab, null);
        await using var owner = new OwnerLab(lab.Engine);
        var answer = await owner.CopyAsync(second);

        Assert.Equal(isRolledBack ? "the owner's files are older than the standby's copy" : "", answer.Error);
        await Wait.UntilAsync(() => owner.Node.Report().Volumes is [{ Position.Length: > 0 }]);
        Assert.Equal(isRolledBack, owner.Node.Report().Volumes[0].IsBehind);
    }

    [Fact]
    public async Task Changes_count_as_sent_only_when_the_standby_has_confirmed_them()
    {
        await using var lab = await PoolLab.OpenAsync();
        lab.Engine.Volumes.CreatePooled("data");
        await using var owner = new OwnerLab(lab.Engine);
        var first = await owner.CopyAsync();
        lab.Engine.Volumes.WriteRandom("data", "last", 1);
        var writtenMs = BootTime.Provider.NowMs();

        var second = await owner.CopyAsync(first);
        Assert.False(owner.Node.Owned[0].IsSent(writtenMs));

        Assert.Equal(second, await owner.CopyAsync(second));
        Assert.True(owner.Node.Owned[0].IsSent(writtenMs));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_offer_extends_the_lease_from_the_answer_before_it_if_the_leader_allows_that(bool isAllowed)
    {
        await using var lab = await PoolLab.OpenAsync();
        await using var owner = new OwnerLab(lab.Engine, isAllowed);
        using var link = await owner.ConnectAsync();
        await owner.OfferAsync(link);
        var beforeMs = BootTime.Provider.NowMs();
        await owner.OfferAsync(link, extends: false);
        var readMs = BootTime.Provider.NowMs();
        Assert.Empty(owner.Extensions);
        await Wait.UntilAsync(() => BootTime.Provider.NowMs() > readMs);

        Assert.Equal(new CopyAnswer(), await owner.OfferAsync(link));

        Assert.Equal(isAllowed ? 1 : 0, owner.Extensions.Count);
        Assert.All(owner.Extensions, fromMs => Assert.InRange(fromMs, beforeMs, readMs));
        using var other = await owner.ConnectAsync("former-standby");
        Assert.Contains("does not know this node", (await owner.OfferAsync(other)).Error);
    }

    private static async Task<CopyAnswer> WriteAndCopyAsync(EngineLab lab, CopyAnswer? last)
    {
        lab.Engine.Volumes.WriteRandom("data", "file", 1);
        await using var owner = new OwnerLab(lab.Engine);
        return await owner.CopyAsync(last);
    }

    private static void CopyPool(EngineLab lab, string from, string to)
    {
        lab.Engine.Volumes.Pool.Close();
        PoolTool.Run("cp", "--sparse=always", "--remove-destination", from, to);
        lab.Engine.Volumes.Pool.Open();
    }
}
