using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Building;

/// <summary>The machines on which one command builds. Each platform has one machine for all images, because a build can
/// use the image of another one.</summary>
/// <param name="Usual">The machine for images that ask for no platform.</param>
/// <param name="Cluster">The answer of the servers; empty if they were not asked.</param>
internal sealed record BuildSites(BuildSite Usual, ChooseBuilderResponse Cluster)
{
    /// <summary>True if the user has named the machine, and all images are for one platform.</summary>
    public bool IsPinned { get; init; }

    public bool IsMixed => Cluster.Builders.Count > 1;

    /// <summary>Returns the name by which nodes know a platform, or the text itself if it is malformed.</summary>
    public static string Shorten(string platform)
    {
        try
        {
            return SpecPlatforms.Normalize([$"{PlatformNames.Parse(platform)}"]) is [var name] ? name : platform;
        }
        catch (FormatException)
        {
            // The build itself reports the text.
            return platform;
        }
    }

    /// <summary>Returns the machine for each of the platforms of an image. A single platform without a builder is left
    /// to the usual machine, which needs no emulator if the Dockerfile runs no program of that platform.</summary>
    /// <param name="warn">Receives the reason why the usual machine builds for another platform.</param>
    /// <exception cref="RefusedException">One of several platforms has no machine.</exception>
    public IReadOnlyList<BuildSite> Find(IReadOnlyList<string> platforms, Action<string> warn)
    {
        if (platforms.GroupBy(Shorten).FirstOrDefault(alike => alike.Count() > 1) is { } variants)
            throw new RefusedException(
                $"the platforms {string.Join(" and ", variants)} cannot be in one image, because a node builds only "
                + "one of them; choose one", ExitCode.Usage);
        if (platforms is not [var only])
            return platforms.Count == 0 ? [Usual with { Platform = "" }]
                : [.. platforms.Select(each => FindNative(each) ?? throw new RefusedException(Lack(each)))];
        if (!IsPinned && FindNative(only) is { } native)
            return [native];
        if (!IsPinned && BuilderOf(only) is not null)
            warn($"{Usual} builds for another processor than its own, because {Lack(only)}");
        return [Usual with { Platform = only }];
    }

    private BuildSite? FindNative(string platform)
    {
        if (Usual.Platform == Shorten(platform))
            return Usual with { Platform = platform };
        return BuilderOf(platform) is { NodeId.Length: > 0 } node
            ? new BuildSite(node.NodeId, node.Hostname, platform) : null;
    }

    private PlatformBuilder? BuilderOf(string platform) =>
        Cluster.Builders.FirstOrDefault(builder => builder.Platform == Shorten(platform));

    private string Lack(string platform) => $"no node can build for {platform}: " + (BuilderOf(platform)?.Obstacle
        ?? (Cluster.Builders.Count > 0 ? "the cluster has no worker of this platform; add one with `orc node add`"
            : "no cluster with such a worker answers; choose one with `orc context use`"));
}
