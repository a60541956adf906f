using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Images;

/// <summary>Decides for which platforms an image is built, and which node builds it for each.</summary>
public static class BuildPlatforms
{
    /// <summary>Returns a builder for each platform that a node has.</summary>
    /// <param name="reports">The images of the connected nodes, by node id.</param>
    /// <param name="images">The complete names of the images that will be built.</param>
    public static IEnumerable<PlatformBuilder> ChooseBuilders(
        ClusterState state, IReadOnlyDictionary<string, SharingNode> reports, IReadOnlyCollection<string> images,
        Isolation level = Isolation.None) =>
        from platform in SpecPlatforms.Of(state.Nodes.Values)
        let chosen = BuildNodes.Choose(state.Nodes.Values, reports, images, platform, level)
        select new PlatformBuilder
        {
            Platform = platform, NodeId = chosen?.Id ?? "", Hostname = chosen?.Hostname ?? "",
            Obstacle = chosen is null ? ObstacleOf(state, platform, level) : "",
        };

    /// <summary>Returns the platforms of the nodes that may run an image. A node that is away must not hold up an
    /// apply, so it counts only if no other one may run the image.</summary>
    public static BuildTargets TargetsOf(ClusterState state, BuildWish wish, Isolation demanded = Isolation.None)
    {
        var spec = new ServiceSpec { Constraints = { wish.Constraints } };
        var listed = SpecPlatforms.Normalize(wish.Platforms);
        var allowed = state.Nodes.Values.Where(node => NodeRules.Asks(spec, node, state.Cluster)
            && NodeOffers.FindObstacle(node, demanded) is null
            && (wish.Platforms.Count == 0 || listed.Contains(SpecPlatforms.Of(node)))).ToList();
        var (all, present) = (SpecPlatforms.Of(allowed), SpecPlatforms.Of(allowed.Where(CopyRules.IsLive)));
        return present.Count == 0 ? new BuildTargets { Platforms = { all } }
            : new BuildTargets { Platforms = { present }, Absent = { all.Except(present) } };
    }

    private static string ObstacleOf(ClusterState state, string platform, Isolation level)
    {
        var node = state.Nodes.Values.Where(each => SpecPlatforms.Of(each) == platform)
            .OrderByDescending(CopyRules.IsLive).First();
        if (BuildNodes.FindObstacle(node, level) is { } obstacle)
            return obstacle;
        return node.Availability != Availability.Active ? $"node {node.Hostname} is drained"
            : $"the label {BuildNodes.Label} keeps builds from node {node.Hostname}; `orc node label {node.Hostname} "
                + $"{BuildNodes.Label}=true` allows them";
    }
}
