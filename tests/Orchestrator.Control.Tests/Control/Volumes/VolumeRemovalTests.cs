using Orchestrator.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>The servers judge the removal of a volume, and it loses nothing at once.</summary>
[AfterGate]
public sealed class VolumeRemovalTests
{
    [Theory, InlineData(true), InlineData(false)]
    public async Task A_protected_volume_goes_only_with_a_consent_even_by_force(bool acceptsId)
    {
        await using var cluster = await StopAsync();
        var list = await cluster.Api.ListVolumesAsync(
            new ListClusterVolumesRequest { Names = { Data } }, cancellationToken: Stop);

        Assert.Contains("a standby; after its removal", await RefusalAsync(() => RemoveAsync(cluster, "other-data")));
        Assert.Empty(cluster["a"].Calls);
        await RemoveAsync(cluster, acceptsId ? list.Volumes[0].RemovalRisk.Id : "protected-volume");

        Assert.False(cluster.State.Volumes.ContainsKey(Data));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task Each_snapshot_goes_to_a_trash_once_or_stays_on_its_node(bool fails)
    {
        await using var cluster = await StopAsync();
        await KeepAsync(cluster, "a", "s2", "s3");
        await KeepAsync(cluster, "b", "s1", "s2");
        cluster["b"].Refuses = call => fails && call.Verb == VolumeVerb.VolumeKeepSnapshot;

        await RemoveAsync(cluster, "protected-volume");

        Assert.Equal(["s2", "s3"], cluster["a"].Got(VolumeVerb.VolumeKeepSnapshot).Select(call => call.Snapshot));
        Assert.Equal(["s1"], cluster["b"].Got(VolumeVerb.VolumeKeepSnapshot).Select(call => call.Snapshot));
        Assert.Equal(VolumeVerb.VolumeRemoveSnapshot, cluster["a"].Calls.Last().Verb);
        Assert.Equal(fails ? 0 : 1, cluster["b"].Got(VolumeVerb.VolumeRemoveSnapshot).Length);
    }

    private static Task KeepAsync(StandbyCluster cluster, string node, params string[] names)
    {
        cluster[node].Snapshots[Data] = [.. names.Select(name => new KeptSnapshot { Name = name })];
        return cluster.ReportAsync(node, volume => volume.HasFiles = node == "a");
    }

    private static async Task<StandbyCluster> StopAsync()
    {
        var cluster = await StartAsync();
        await cluster.Api.ScaleServiceAsync(
            new ScaleServiceRequest { Service = "shop/db", Replicas = 0 }, cancellationToken: Stop);
        await cluster.UnusedAsync();
        return cluster;
    }

    private static async Task RemoveAsync(StandbyCluster cluster, string accept) => await cluster.Api.RemoveVolumeAsync(
        new RemoveClusterVolumeRequest { Name = Data, Force = true, Accept = { accept } }, cancellationToken: Stop);
}
