using Orchestrator.Cli.Calls;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>Finds the platforms and the machines for the builds of a compose file.</summary>
internal sealed class ServiceRoutes(
    Session session, IReadOnlyList<ServiceBuild> builds, BuildSites sites, string progress)
{
    /// <summary>True if each build must name its machine, because nothing has done that before.</summary>
    public bool NamesSites { get; init; } = sites.IsMixed;

    /// <param name="needsCluster">False if this machine may build alone when the servers do not answer.</param>
    /// <exception cref="RefusedException">Neither this machine nor the cluster can build.</exception>
    public static async Task<ServiceRoutes> ChooseAsync(
        Session session, ComposeResult file, BuildPlace place, bool needsCluster, CancellationToken cancellation)
    {
        var request = new ChooseBuilderRequest
        {
            Images = { file.Builds.Select(build => build.ParentImage ?? build.Image) },
            Wishes = { file.Builds.Select(build => WishOf(build, file.Spec)) },
            Isolation = file.Builds.Select(build => build.Isolation).DefaultIfEmpty().Max(),
            Stack = file.Spec?.Name ?? "",
        };
        var sites = await place.ChooseAsync(session, request, needsCluster, cancellation);
        return new ServiceRoutes(session, file.Builds, sites, place.Progress)
        {
            NamesSites = sites.IsMixed || (place.MayNotBuild && sites.Usual != BuildSite.Here),
        };
    }

    /// <summary>Returns the route of a build, and warns of platforms that it leaves out.</summary>
    /// <exception cref="RefusedException">A needed platform has no node that can build.</exception>
    public BuildRoute Find(ServiceBuild build)
    {
        var platforms = PlatformsOf(build);
        var absent = TargetsOf(build).Absent;
        foreach (var left in absent.Union(build.Platforms.Select(BuildSites.Shorten))
            .Except(platforms.Select(BuildSites.Shorten)))
            Warn($"the image is not built for {left}, because no active node of that platform may run the service");
        try
        {
            return new BuildRoute(session, sites.Find(platforms, Warn), progress, NamesSites)
            {
                Demanded = sites.Cluster.Demanded, Egress = sites.Cluster.Egress,
            };
        }
        catch (RefusedException refused)
        {
            throw new RefusedException(
                $"service {build.Service}: {refused.Message}; `platform:` limits the service to one platform",
                refused.ExitCode);
        }

        void Warn(string text) => session.Warn([$"service {build.Service}: {text}"]);
    }

    /// <summary>Returns the platforms of the nodes that may run the image, or an image that is built from it.</summary>
    public IReadOnlyList<string> PlatformsOf(ServiceBuild build)
    {
        IEnumerable<ServiceBuild> users = sites.IsMixed && build.Platforms.Count == 0 ? UsersOf(build) : [build];
        var needed = users.SelectMany(user => TargetsOf(user).Platforms).Distinct().Order(StringComparer.Ordinal)
            .Select(name => build.Platforms.FirstOrDefault(listed => BuildSites.Shorten(listed) == name, name))
            .ToList();
        if (needed.Count > 0)
            return needed;
        return build.Platforms.FirstOrDefault(listed => BuildSites.Shorten(listed) == UsualPlatform) is { } usual
            ? [usual] : build.Platforms;
    }

    private string UsualPlatform => sites.Usual.Platform.Length > 0 ? sites.Usual.Platform : BuildSite.Here.Platform;

    private Dictionary<ServiceBuild, List<ServiceBuild>> Bases =>
        field ??= builds.ToDictionary(build => build, build => BuildOrder.NeededBy(build, [.. builds]));

    private static BuildWish WishOf(ServiceBuild build, StackSpec? stack) => new BuildWish
    {
        Constraints = { stack?.Services.FirstOrDefault(service => service.Name == build.Service)?.Constraints ?? [] },
        Platforms = { build.Platforms.Select(BuildSites.Shorten) },
    };

    private BuildTargets TargetsOf(ServiceBuild build) =>
        builds.Zip(sites.Cluster.Targets).FirstOrDefault(each => each.First.Service == build.Service).Second
            ?? new BuildTargets();

    private List<ServiceBuild> UsersOf(ServiceBuild build)
    {
        List<ServiceBuild> users = [build];
        for (var i = 0; i < users.Count; i++)
            users.AddRange([.. builds.Where(other => Bases[other].Contains(users[i])).Except(users)]);
        return users;
    }
}
