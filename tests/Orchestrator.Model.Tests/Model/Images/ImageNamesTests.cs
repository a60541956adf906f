using Orchestrator.Model;
using Orchestrator.Model.Images;
using Xunit;

namespace Orchestrator.Tests.Model.Images;

public sealed class ImageNamesTests
{
    private const string Name = "docker.io/library/app:dev";

    private readonly Dictionary<string, SharingNode> _nodes = [];

    [Fact]
    public void The_newest_name_wins_and_the_other_node_is_named()
    {
        Add("a", Image("sha256:1", madeMs: 5));
        Add("b", Image("sha256:2", madeMs: 7));

        var found = ImageNames.FindMade(_nodes, Name, "");

        Assert.Equal(("b", "a"), (found?.NodeId, found?.OtherNodeId));
    }

    [Fact]
    public void Equal_images_on_two_nodes_are_no_conflict()
    {
        Add("a", Image("sha256:1", madeMs: 5));
        Add("b", Image("sha256:1", madeMs: 7));

        Assert.Null(ImageNames.FindMade(_nodes, Name, "")?.OtherNodeId);
    }

    [Fact]
    public void A_name_from_a_registry_does_not_replace_the_registry()
    {
        Add("a", Image("sha256:1", madeMs: 0));

        Assert.Null(ImageNames.FindMade(_nodes, Name, ""));
        Assert.Equal("a", ImageNames.FindCopy(_nodes, null, Name, "")?.NodeId);
        Assert.Equal("a", ImageNames.FindCopy(_nodes, "sha256:1", "", "")?.NodeId);
    }

    [Fact]
    public void An_image_for_another_platform_is_not_used()
    {
        Add("a", Image("sha256:1", madeMs: 5));

        Assert.Null(ImageNames.FindMade(_nodes, Name, "linux/arm64"));
        Assert.NotNull(ImageNames.FindMade(_nodes, Name, "linux/amd64"));
    }

    [Fact]
    public void Later_reports_change_the_images()
    {
        var first = new ImageReport { Whole = true, Put = { Image("sha256:1", 1), Image("sha256:2", 1) } };
        var node = SharingNode.Empty.After(first, 0);
        node = node.After(new ImageReport { Put = { Image("sha256:3", 1) }, Remove = { "sha256:1" } }, 0);

        Assert.Equal(["sha256:2", "sha256:3"], node.Images.Select(i => i.Digest).Order());
        Assert.False(node.HasBlob("sha256:1"));
    }

    [Fact]
    public void A_node_cannot_fill_the_memory_of_the_leader()
    {
        var images = Enumerable.Range(0, SharingNode.ImagesMost + 1).Select(i => Image($"sha256:{i}", 1));
        var huge = new NodeImage { Digest = new string('x', SharingNode.TextMost + 1) };

        var node = SharingNode.Empty.After(new ImageReport { Whole = true, Put = { images.Prepend(huge) } }, 0);

        Assert.Equal(SharingNode.ImagesMost, node.Images.Count);
        Assert.DoesNotContain(huge, node.Images);
    }

    private void Add(string node, NodeImage image) =>
        _nodes[node] = SharingNode.Empty.After(new ImageReport { Whole = true, Put = { image } }, 0);

    private static NodeImage Image(string digest, long madeMs) => new()
    {
        Digest = digest,
        Platform = "linux/amd64",
        Blobs = { digest },
        Names = { new NodeImageName { Name = Name, MadeMs = madeMs } },
    };
}
