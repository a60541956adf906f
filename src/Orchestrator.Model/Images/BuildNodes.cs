using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Images;

/// <summary>Chooses the node that builds images for a client.</summary>
public static class BuildNodes
{
    /// <summary>The label by which operators choose nodes for builds, with the value "true" or "false".</summary>
    public const string Label = "orc.build";

    /// <summary>The header of a call that names the node which answers it.</summary>
    public const string Header = "x-orc-node";

    /// <summary>
    /// Returns the fit node that has built most of the images, because it has their cache. Among equal nodes, the one
    /// that has built last wins, and then the largest. Returns null if no node may build.
    /// </summary>
    /// <param name="nodes">All nodes of the cluster.</param>
    /// <param name="reports">The images of the connected nodes, by node id.</param>
    /// <param name="images">The complete names of the images that will be built.</param>
    /// <param name="platform">The platform that the node must have, or null for any.</param>
    public static Node? Choose(
        IEnumerable<Node> nodes, IReadOnlyDictionary<string, SharingNode> reports, IReadOnlyCollection<string> images,
        string? platform = null, Isolation level = Isolation.None)
    {
        var all = nodes.ToList();
        var isReserved = all.Exists(node => LabelOf(node) == "true");
        return (from node in all
                where FindObstacle(node, level) is null && node.Availability == Availability.Active
                where isReserved ? LabelOf(node) == "true" : LabelOf(node) != "false"
                where platform is null || SpecPlatforms.Of(node) == platform
                let times = BuildTimes(reports.GetValueOrDefault(node.Id, SharingNode.Empty), images)
                orderby node.IsFit() descending, times.Count descending, times.DefaultIfEmpty().Max() descending,
                    node.Description.NanoCpus descending, node.Id
                select node).FirstOrDefault();
    }

    /// <summary>Returns the reason why a node cannot answer the calls of a client, or null if it can.</summary>
    public static string? FindObstacle(Node node) =>
        node.Status != NodeStatus.NodeReady ? $"node {node.Hostname} is down" : null;

    public static string? FindObstacle(Node node, Isolation level) => FindObstacle(node)
        ?? (NodeOffers.FindObstacle(node, level) is { } obstacle
            ? $"the build needs the isolation {level.Word()}, which node {node.Hostname} does not offer ({obstacle})"
            : null);

    /// <summary>Returns whether the labels of the nodes allow builds on this one.</summary>
    public static bool IsAllowed(Node node, IEnumerable<Node> all) =>
        all.Any(other => LabelOf(other) == "true") ? LabelOf(node) == "true" : LabelOf(node) != "false";

    private static string? LabelOf(Node node) => node.Labels.GetValueOrDefault(Label);

    private static List<long> BuildTimes(SharingNode node, IReadOnlyCollection<string> images) =>
    [
        .. from name in node.Images.SelectMany(image => image.Names)
           where name.MadeMs > 0 && images.Contains(name.Name)
           select name.MadeMs,
    ];
}
