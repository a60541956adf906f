using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Images;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;

namespace Orchestrator.Tests.Model.Images;

/// <summary>Images that nodes have made get spare copies while a version of a service names them.</summary>
public sealed class MadeImageTests
{
    private readonly FakeCluster _cluster = new();

    private IEnumerable<string> Problems => ImageChecks.Of(_cluster.State, _cluster.NowMs).Select(f => f.Problem);

    [Theory]
    [InlineData(true, "other", true)]
    [InlineData(false, "app", true)]
    [InlineData(false, "other", false)]
    public void An_image_is_recorded_unless_a_registry_has_it_under_its_name(bool isMade, string name, bool isRecorded)
    {
        AddNode("a");
        Deploy(1, isMade, name);
        Assert.Equal(isRecorded, MadeImages.Has(_cluster.State, Digest(1)));
    }

    [Fact]
    public void An_image_is_released_when_it_leaves_the_history()
    {
        AddNode("a");
        foreach (var version in Enumerable.Range(1, 15))
            Deploy(version);
        _cluster.Do(UnneededManifests.Next(_cluster.State, _cluster.NowMs));

        var kept = _cluster.State.Registry.Repositories[MadeImages.Repository].Manifests.Keys;
        Assert.Equal(NamedImages.Of(_cluster.State.Services["shop/web"]).Order(), kept.Order());
        Assert.DoesNotContain(Digest(2), kept);
    }

    [Fact]
    public void The_doctor_names_a_single_copy_and_a_drain_waits_for_the_next_one()
    {
        AddNode("a");
        Deploy(1);
        Assert.Empty(Problems);

        AddNode("b");
        _cluster.Drain("a");
        _cluster.Do(CopyPlan.Next(_cluster.State, _cluster.NowMs));
        Assert.Equal(["app"], ImageChecks.Leaving(_cluster.State, _cluster.State.Nodes["a"]));

        _cluster.Do(Report("b", Digest(1)));
        Assert.Empty(ImageChecks.Leaving(_cluster.State, _cluster.State.Nodes["a"]));
        Assert.Equal(["image app of shop/web has a single copy, on node b"], Problems);
    }

    [Fact]
    public void The_remedy_for_a_single_copy_names_the_absent_node_with_the_other_one()
    {
        AddNode("a");
        AddNode("b");
        Deploy(1);
        _cluster.Do(CopyPlan.Next(_cluster.State, _cluster.NowMs));
        _cluster.Do(Report("b", Digest(1)));

        _cluster.PowerOff("b");
        _cluster.Skip(61_000);

        var finding = Assert.Single(ImageChecks.Of(_cluster.State, _cluster.NowMs));
        Assert.StartsWith("start node b, which has another copy", finding.Remedy, StringComparison.Ordinal);
    }

    private void Deploy(int version, bool isMade = true, string name = "app")
    {
        var image = new NodeImage
        {
            Digest = Digest(version), Blobs = { Digest(version), Digest(100 + version) }, BlobSizes = { 500, 9000 },
            IsMade = isMade, Names = { new NodeImageName { Name = name, MadeMs = 5 } },
        };
        var nodes = new Dictionary<string, SharingNode>
        {
            ["a"] = SharingNode.Empty.After(new() { Put = { image } }, 0),
        };
        var service = Specs.Service("web");
        (service.Container.Image, service.Container.ImageDigest) = ("app", Digest(version));
        _cluster.Apply(service);
        _cluster.Do(MadeImages.Record(_cluster.State, nodes, [service.Container], complete => complete));
        _cluster.Settle();
    }

    private void AddNode(string id) => _cluster.AddNode(id);
}
