using Orchestrator.Model;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>On the nodes, volume "eu_data" of stack "shop" and volume "data" of stack "shop_eu" would both have the
/// name "shop_eu_data".</summary>
public sealed class VolumeOwnerTests
{
    private readonly FakeCluster _cluster = new();

    public VolumeOwnerTests() => _cluster.AddNode("a");

    [Fact]
    public void A_new_volume_never_gets_the_files_of_another_stack()
    {
        _cluster.Do(Specs.Put(Stack("shop", "eu_data")));
        const string taken = "volume data of stack shop_eu: its name on the nodes is shop_eu_data, which is that of volume eu_data of stack shop; "
            + "rename the volume, or write external: true and this name to use that data";
        Assert.Equal([taken], Errors(Stack("shop_eu", "data")));
        Assert.Equal(taken, _cluster.Propose(Checked(Stack("shop_eu", "data"))).Refusal?.Message);
        Assert.Empty(Errors(Stack("shop_eu", "files")));
        Assert.Empty(Errors(Stack("shop", "eu_data")));
    }

    [Fact]
    public void An_external_volume_is_shared_on_purpose()
    {
        _cluster.Do(Specs.Put(Stack("shop", "eu_data")));
        var spec = Stack("shop_eu", "data").With(s => s.Volumes[0].ExternalName = "shop_eu_data");
        (spec.Services[0].Container.Mounts[0].Source, spec.Services[0].Container.Mounts[0].External) = ("shop_eu_data", true);
        Assert.Empty(Errors(spec));
        Assert.Empty(VolumeOwner.Warnings(_cluster.State, spec));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Data_of_a_removed_stack_is_for_that_stack_alone(bool isStable)
    {
        var spec = Stack("shop", "eu_data").With(s => s.Services[0].StableIdentity = isStable);
        _cluster.Do(Specs.Put(spec));
        _cluster.Settle();
        _cluster.Do(new Operation { RemoveStack = new() { Name = "shop" } });
        _cluster.Settle();
        Assert.Contains("which has data of an earlier volume of stack shop", Assert.Single(Errors(Stack("shop_eu", "data"))), StringComparison.Ordinal);
        Assert.Empty(Errors(spec));
    }

    /// <summary>Earlier versions accepted such stacks, and their log must still be applied without an error.</summary>
    [Fact]
    public void Stacks_that_share_a_volume_already_go_on_with_a_warning()
    {
        _cluster.Do(Specs.Put(Stack("shop", "eu_data")), Specs.Put(Stack("shop_eu", "data")));
        Assert.Empty(Errors(Stack("shop_eu", "data")));
        Assert.Null(_cluster.Propose(Checked(Stack("shop_eu", "data"))).Refusal);
        Assert.Equal(
            "volume data has the same files as volume eu_data of stack shop, because both are called shop_eu_data on "
            + "the nodes; docs/reference/volumes.md tells how to separate them",
            Assert.Single(VolumeOwner.Warnings(_cluster.State, Stack("shop_eu", "data"))).Describe());
    }

    private IReadOnlyList<string> Errors(StackSpec spec) => StackValidation.Validate(spec, _cluster.State);

    private static Operation Checked(StackSpec spec) => new() { PutStack = new() { Spec = spec, ChecksVolumeNames = true } };

    private static StackSpec Stack(string name, string volume) => Specs.Stack(name, Specs.Service("db").Mount(volume)).WithItsVolumes();
}
