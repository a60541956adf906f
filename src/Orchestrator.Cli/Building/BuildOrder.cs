using Orchestrator.Compose;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Building;

/// <summary>Sorts the builds of a compose file. A build comes after those whose images it uses.</summary>
internal static class BuildOrder
{
    private const string ServicePrefix = "service:", ImagePrefix = "docker-image://";

    /// <param name="services">The wanted services; empty for all. The result also has those that their contexts name.
    /// </param>
    public static IReadOnlyList<ServiceBuild> Of(
        IReadOnlyList<ServiceBuild> builds, params IReadOnlyList<string> services)
    {
        var wanted = new List<ServiceBuild>();
        foreach (var build in builds.Where(b => services.Count == 0 || services.Contains(b.Service)))
            AddWithContexts(wanted, builds, build, []);
        if (wanted.Count < 2)
            return wanted;
        var needs = wanted.ToDictionary(build => build, build => NeededBy(build, wanted));
        var ordered = new List<ServiceBuild>();
        while (wanted.Count > 0)
        {
            // Dockerfiles that name each other's images use those of an earlier build or of a registry.
            ordered.Add(wanted.Find(build => !needs[build].Intersect(wanted).Any()) ?? wanted[0]);
            wanted.Remove(ordered[^1]);
        }
        return ordered;
    }

    public static bool IsService(string context) => context.StartsWith(ServicePrefix, StringComparison.Ordinal);

    public static string ServiceOf(string context) => context[ServicePrefix.Length..];

    private static void AddWithContexts(
        List<ServiceBuild> wanted, IReadOnlyList<ServiceBuild> all, ServiceBuild build, IReadOnlyList<string> users)
    {
        if (users.Contains(build.Service))
            throw new RefusedException(
                $"the builds of {string.Join(", ", users)} need each other's images; change additional_contexts",
                ExitCode.Usage);
        foreach (var name in ServicesOf(build))
            AddWithContexts(wanted, all, all.First(b => b.Service == name), [.. users, build.Service]);
        if (!wanted.Contains(build))
            wanted.Add(build);
    }

    private static IEnumerable<string> ServicesOf(ServiceBuild build) =>
        build.Contexts.Values.Where(IsService).Select(ServiceOf);

    /// <summary>Returns the builds whose images a build uses.</summary>
    public static List<ServiceBuild> NeededBy(ServiceBuild build, List<ServiceBuild> all)
    {
        var contexts = build.Contexts.Values.Where(c => c.StartsWith(ImagePrefix, StringComparison.Ordinal));
        var images = ImagesOf(build).Concat(contexts.Select(c => c[ImagePrefix.Length..]))
            .Select(ImageReference.Complete).ToHashSet(StringComparer.Ordinal);
        return all.FindAll(other => other != build && (ServicesOf(build).Contains(other.Service)
            || images.Overlaps(other.Tags.Append(other.Image).Select(ImageReference.Complete))));
    }

    // The build itself reports a Dockerfile that cannot be read. That of a git repository is unknown before the build.
    private static IReadOnlyList<string> ImagesOf(ServiceBuild build)
    {
        try
        {
            var text = build.DockerfileText
                ?? (Directory.Exists(build.Context) ? DockerfileSource.Find(build.Context, build.Dockerfile).Text : "");
            var settings = new BuildSettings
            {
                Arguments = build.Arguments, Target = build.Target, Contexts = build.Contexts.Keys,
            };
            return BuildPlan.Create(Dockerfile.Parse(text, "Dockerfile"), settings).Images();
        }
        catch (Exception e) when (e is DockerfileException or RefusedException or IOException
            or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
