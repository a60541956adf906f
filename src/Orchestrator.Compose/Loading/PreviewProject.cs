using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Loading;

/// <summary>Makes the changes for a preview that need the user's machine. The servers make all others.</summary>
public static class PreviewProject
{
    /// <param name="stack">The name of the preview's stack.</param>
    /// <param name="isBuilt">Tells whether the apply builds the image, which then gets a name of the preview.</param>
    /// <param name="hasFiles">Tells whether a path of the user's machine has files to send.</param>
    /// <param name="warn">Receives the mounts that have become read-only, and the hosts that stay.</param>
    /// <param name="complete">Returns the complete form of an image's name.</param>
    public static ComposeResult Of(
        ComposeResult parent, string stack, Func<ServiceBuild, bool> isBuilt, Func<string, bool> hasFiles,
        Action<string> warn, Func<string, string> complete)
    {
        var spec = new StackSpec(parent.Spec!) { Name = stack };
        PreviewSpec.LeaveOutServices(spec);
        foreach (var container in spec.Services.Select(service => service.Container))
            container.Image = parent.Builds.Select(build => build.Image).OrderBy(image => image != container.Image)
                .FirstOrDefault(image => complete(image) == complete(container.Image), container.Image);
        var builds = parent.Builds.Where(build => isBuilt(build) && IsNeeded(build, spec, parent.Builds)).ToList();
        var names = builds.DistinctBy(build => build.Image)
            .ToDictionary(build => build.Image, build => PreviewNames.ImageOf(stack, build.Service));
        foreach (var container in spec.Services.Select(service => service.Container))
            container.Image = names.GetValueOrDefault(container.Image, container.Image);
        var hosts = new HostText(PreviewSpec.HostsOf(parent.Spec).ToHashSet(), new Dictionary<string, string>());
        FindBuiltHosts(hosts, builds).ForEach(warn);
        return parent with
        {
            Spec = spec,
            Builds = builds.ConvertAll(build => build with
            {
                Image = names[build.Image],
                ParentImage = build.Image,
                Tags = [],
                IsNamed = false,
                PullPolicy = "build",
            }),
            FromRegistry = [.. parent.FromRegistry.Except(builds.Select(build => build.Service))],
            ProjectPaths = [.. parent.ProjectPaths.Where(path => Share(spec, path, hasFiles, warn))],
        };
    }

    // The servers choose the hosts of a preview, which happens after its builds.
    private static List<string> FindBuiltHosts(HostText hosts, IEnumerable<ServiceBuild> builds) =>
    [
        .. from build in builds
           from argument in build.Arguments
           from host in hosts.Find(argument.Value)
           select $"service {build.Service}: build.args.{argument.Key} still names {host}, so the preview may call "
               + "production; give it another value for previews",
    ];

    private static bool IsNeeded(ServiceBuild build, StackSpec spec, IEnumerable<ServiceBuild> all) =>
        spec.Services.Any(service => service.Container.Image == build.Image)
        || all.Any(other => other.Contexts.ContainsValue($"service:{build.Service}"));

    // A preview has no path of a node. So it gets a read-only copy of files, and a volume for a path without any.
    private static bool Share(StackSpec spec, ProjectPath path, Func<string, bool> hasFiles, Action<string> warn)
    {
        var mounts = spec.Services.SelectMany(service => service.Container.Mounts)
            .Where(mount => DataPaths.Of(mount) == path.Source).ToList();
        if (mounts.TrueForAll(mount => mount.ReadOnly))
            return mounts.Count > 0;
        if (!hasFiles(path.Local))
            return false;
        warn($"{path.Place}: the preview gets a read-only copy of these files, without the parent's changes; "
            + "`x-orc-send: false` makes it a volume");
        mounts.ForEach(mount => mount.ReadOnly = true);
        return true;
    }
}
