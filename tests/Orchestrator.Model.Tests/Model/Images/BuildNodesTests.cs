using Orchestrator.Model;
using Orchestrator.Model.Images;
using Xunit;

namespace Orchestrator.Tests.Model.Images;

public sealed class BuildNodesTests
{
    private readonly Node[] _nodes = [NodeOf("a", 1), NodeOf("b", 4), NodeOf("c", 2)];
    private readonly Dictionary<string, SharingNode> _reports = [];

    [Fact]
    public void The_first_build_goes_to_the_largest_node() => Assert.Equal("b", Choose());

    [Fact]
    public void The_node_that_has_built_most_of_the_images_wins_and_then_the_latest()
    {
        Report("a", ("web", 5));
        Report("b", ("other", 9), ("web", 0));
        Report("c", ("web", 7));
        Assert.Equal("c", Choose());
        Report("a", ("web", 5), ("api", 5));
        Assert.Equal("a", Choose());
    }

    [Fact]
    public void Nodes_that_are_down_drained_or_excluded_do_not_build()
    {
        _nodes[1].Labels[BuildNodes.Label] = "false";
        Assert.Equal("c", Choose());
        _nodes[2].Availability = Availability.Drain;
        Assert.Equal("a", Choose());
        _nodes[0].Status = NodeStatus.NodeDown;
        Assert.Null(Choose());
    }

    [Fact]
    public void Builds_do_not_leave_the_labelled_nodes_when_these_are_down()
    {
        _nodes[0].Labels[BuildNodes.Label] = "true";
        Assert.Equal("a", Choose());
        _nodes[0].Status = NodeStatus.NodeDown;
        Assert.Null(Choose());
    }

    private static Node NodeOf(string id, long cpus) =>
        new() { Id = id, Status = NodeStatus.NodeReady, Description = new() { NanoCpus = cpus } };

    private string? Choose() => BuildNodes.Choose(_nodes, _reports, ["web", "api"])?.Id;

    private void Report(string node, params (string Name, long MadeMs)[] images)
    {
        var put = images.Select(i =>
            new NodeImage { Digest = i.Name, Names = { new NodeImageName { Name = i.Name, MadeMs = i.MadeMs } } });
        _reports[node] = SharingNode.Empty.After(new() { Whole = true, Put = { put } }, 0);
    }
}
