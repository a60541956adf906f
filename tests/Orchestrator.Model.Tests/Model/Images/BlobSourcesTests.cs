using Orchestrator.Model.Images;
using Xunit;

namespace Orchestrator.Tests.Model.Images;

public sealed class BlobSourcesTests
{
    [Fact]
    public void The_first_node_downloads_and_the_next_ones_read_from_it()
    {
        var transfers = new List<BlobTransfer>();

        Assert.Empty(Ask(transfers, "a"));
        Assert.Equal("a", Ask(transfers, "b")[0]);
        Assert.Equal("a", Ask(transfers, "c")[0]);
    }

    [Fact]
    public void A_new_blob_spreads_as_a_tree()
    {
        var transfers = new List<BlobTransfer>();
        for (var node = 'a'; node <= 'z'; node++)
            Ask(transfers, $"{node}");

        Assert.Single(transfers, t => t.Source is null);
        Assert.All(
            transfers.GroupBy(t => t.Source), readers => Assert.True(readers.Count() <= BlobSources.ReadersMost));
    }

    [Fact]
    public void Two_nodes_never_wait_for_each_other()
    {
        var transfers = new List<BlobTransfer>();
        Ask(transfers, "a");
        Ask(transfers, "b");
        Ask(transfers, "c");

        Assert.Empty(Ask(transfers, "b", failed: ["a"]));
        Assert.Empty(Ask(transfers, "a"));
    }

    [Fact]
    public void Nodes_with_the_blob_come_first_and_share_the_work()
    {
        var transfers = new List<BlobTransfer>();
        string[] holders = ["x", "y"];

        Assert.Equal("x", Ask(transfers, "a", holders)[0]);
        Assert.Equal("y", Ask(transfers, "b", holders)[0]);
        Assert.Equal(["y"], Ask(transfers, "y2", holders, ["x"]).Take(1));
    }

    [Fact]
    public void A_node_does_not_read_from_itself() => Assert.Empty(Ask([], "a", ["a"]));

    private static IReadOnlyList<string> Ask(
        List<BlobTransfer> transfers, string node, string[]? holders = null, string[]? failed = null)
    {
        var chosen = BlobSources.Choose(node, holders ?? [], transfers, failed ?? []);
        var number = transfers.Find(t => t.NodeId == node)?.Number ?? transfers.Count + 1;
        transfers.RemoveAll(t => t.NodeId == node);
        transfers.Add(new BlobTransfer(node, number, "image", chosen.Count == 0 ? null : chosen[0], 0));
        return chosen;
    }
}
