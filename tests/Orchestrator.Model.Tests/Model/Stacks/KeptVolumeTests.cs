using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Risks;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Stacks;

/// <summary>A slot keeps its volume although the usual name of that volume changes.</summary>
public sealed class KeptVolumeTests
{
    private readonly RiskyCluster _shop = new RiskyCluster();

    [Theory]
    [InlineData(false, "shop_data")]
    [InlineData(true, "shop_data.1")]
    public void A_slot_keeps_its_volume_whenever_the_identity_changes(bool beginsStable, string volume)
    {
        foreach (var isStable in new[] { beginsStable, !beginsStable, !beginsStable, beginsStable })
        {
            Assert.Empty(_shop.Apply(Db(Volume("data")).With(s => s.StableIdentity = isStable)));

            Assert.Equal(volume, MountedBy("db"));
        }
    }

    [Fact]
    public void Only_one_of_two_slots_that_shared_a_volume_keeps_it_with_a_stable_identity()
    {
        _shop.Apply(Db(Volume("data")).With(s => s.Replicas = 2));

        var risks = _shop.Apply(Db(Volume("data")).With(s => (s.Replicas, s.StableIdentity) = (2, true)));

        Assert.Contains("would mount volume shop_data.2", Assert.Single(risks).Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false, "shop_data.1")]
    [InlineData(false, true, "shop_data")]
    public void A_sidecar_gets_the_volume_of_its_owner(bool isOwnerStable, bool isSidecarStable, string volume)
    {
        var backup = Db(Volume("data"), "backup").With(spec => spec.StableIdentity = isSidecarStable);
        backup.Container.VolumesFrom.Add("db");
        backup.Affinity.Add("db");

        _shop.Apply(Db(Volume("data")).With(spec => spec.StableIdentity = isOwnerStable), backup);

        Assert.Equal(volume, MountedBy("backup"));
        Assert.Equal([volume], _shop.Cluster.State.Volumes.Keys);
    }

    private string? MountedBy(string service) => VolumeNames.Of(
        "shop", StableIdentity.SpecOf(_shop.Cluster.Live(service).Single().Spec, 1).Container.Mounts.Single());
}
