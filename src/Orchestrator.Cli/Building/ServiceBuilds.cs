using Orchestrator.Cli.Calls;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Units;

namespace Orchestrator.Cli.Building;

/// <summary>Builds the images of compose services.</summary>
internal static class ServiceBuilds
{
    /// <summary>Builds the images that the pull policies ask for, and writes their digests into the spec.</summary>
    /// <returns>The digests of the built images.</returns>
    /// <exception cref="RefusedException">A build failed.</exception>
    public static async Task<IReadOnlyList<string>> BuildAsync(
        Session session, ComposeResult result, BuildChoice choice, BuildPlace place, CancellationToken cancellation)
    {
        var (digests, isForced) = (new List<string>(), choice.IsForced);
        if (choice.Services is { } names && !result.Builds.Any(build => names.Contains(build.Service)))
            return digests;
        var (routes, obstacle) = await ChooseAsync(session, result, isForced, place, cancellation);
        foreach (var build in BuildOrder.Of(result.Builds, choice.Services ?? []))
        {
            if (obstacle is not null)
            {
                WarnOfSkipped(session, build, obstacle);
                continue;
            }
            if (routes is null || (!isForced && build.PullPolicy is "never" or "always"))
                continue;
            // The file may have been copied to this machine without the sources, because a registry has the image.
            if (!isForced && build.IsNamed && FindMissingFile(build) is { } missing)
            {
                WarnOfSkipped(session, build, missing);
                continue;
            }
            var route = routes.Find(build);
            var policy = build.PullPolicy.Length > 0 ? build.PullPolicy : choice.UsualPolicy;
            if (!isForced && !await IsNeededAsync(session, route, build.Image, policy, cancellation))
                continue;
            var options = new BuildOptions { Untrusted = place.IsUntrusted };
            var built = await RunAsync(route, build, result.Builds, options, cancellation);
            result.Spec!.Services.First(s => s.Name == build.Service).Container.ImageDigest = built.Digest;
            digests.Add(built.Digest);
        }
        return digests;
    }

    // If no machine can build, images with a name are skipped. A registry may have them.
    private static async Task<(ServiceRoutes? Routes, string? Obstacle)> ChooseAsync(
        Session session, ComposeResult file, bool isForced, BuildPlace place, CancellationToken cancellation)
    {
        if (!file.Builds.Any(b => isForced || b.PullPolicy is not ("never" or "always")))
            return (null, null);
        try
        {
            return (await ServiceRoutes.ChooseAsync(session, file, place, needsCluster: true, cancellation), null);
        }
        catch (RefusedException e) when (!isForced && place.Node is null && file.Builds.All(b => b.IsNamed))
        {
            return (null, e.Message);
        }
    }

    private static void WarnOfSkipped(Session session, ServiceBuild build, string reason) =>
        session.Warn([$"service {build.Service}: the image {build.Image} is not built: {reason}"]);

    /// <param name="options">Further settings for the builder. They have priority over those of the file.</param>
    /// <exception cref="RefusedException">The build failed.</exception>
    public static async Task<BuiltImage> RunAsync(
        BuildRoute route, ServiceBuild build, IReadOnlyList<ServiceBuild> all, BuildOptions options,
        CancellationToken cancellation)
    {
        try
        {
            return await route.BuildAsync(Request(build, all, options), cancellation);
        }
        catch (RefusedException failed)
        {
            throw new RefusedException($"service {build.Service}: {failed.Message}", failed.ExitCode);
        }
    }

    /// <summary>Tells whether a pull policy asks for a build.</summary>
    /// <param name="age">The age of the builder's image with the name; null: there is none.</param>
    public static bool IsNeeded(string policy, TimeSpan? age) => policy switch
    {
        "" or "build" => true,
        "never" or "always" => false,
        "missing" or "if_not_present" => age is null,
        _ => age is null || age > Interval(policy),
    };

    /// <summary>Returns a message if this machine lacks the context or the Dockerfile; null if it has them.</summary>
    public static string? FindMissingFile(ServiceBuild build)
    {
        if (!Path.IsPathRooted(build.Context))
            return null;
        if (!Directory.Exists(build.Context))
            return $"there is no directory {build.Context}";
        return build.DockerfileText is not null || DockerfileSource.Exists(build.Context, build.Dockerfile) ? null
            : build.Dockerfile is { } file ? $"there is no file {file}" : $"there is no Dockerfile in {build.Context}";
    }

    private static async Task<bool> IsNeededAsync(
        Session session, BuildRoute route, string name, string policy, CancellationToken cancellation) =>
        policy == "build" || await route.FindAsync(name, cancellation) is not { } image
        || IsNeeded(policy, session.Time.GetUtcNow() - DateTimeOffset.FromUnixTimeMilliseconds(image.CreatedMs));

    private static TimeSpan Interval(string policy) => policy switch
    {
        "daily" => TimeSpan.FromDays(1),
        "weekly" => TimeSpan.FromDays(7),
        _ => Duration.TryParse(policy["every_".Length..], out var milliseconds)
            ? TimeSpan.FromMilliseconds(milliseconds) : TimeSpan.Zero,
    };

    public static BuildRequest Request(ServiceBuild build, IReadOnlyList<ServiceBuild> all, BuildOptions more)
    {
        var options = Options(build);
        options.MergeFrom(more);
        BuildOptionSet.AddEpoch(options);
        BuildOptionSet.ReadInlineCache(options);
        return new BuildRequest(build.Context, options)
        {
            Dockerfile = build.Dockerfile,
            DockerfileText = build.DockerfileText,
            Contexts = build.Contexts.ToDictionary(c => c.Key, c => !BuildOrder.IsService(c.Value) ? c.Value
                : $"docker-image://{all.First(b => b.Service == BuildOrder.ServiceOf(c.Value)).Image}"),
            SshSockets = Read(build, build.Ssh, BuildSecrets.ReadSsh).Reverse().DistinctBy(s => s.Id).ToDictionary(),
        };
    }

    private static BuildOptions Options(ServiceBuild build)
    {
        var options = new BuildOptions
        {
            Tags = { build.Tags.Prepend(build.Image).Distinct() },
            Target = build.Target,
            NoCache = build.NoCache,
            NoCacheStages = { build.NoCacheStages },
            Pull = build.Pull,
            Network = build.Network,
            ExtraHosts = { build.ExtraHosts },
            ShmBytes = build.ShmBytes,
            Isolation = build.Isolation,
            CacheFrom = { CacheImagesOf(build) },
            InlineCache = build.WritesCache,
            LocalContexts = { build.Contexts.Where(c => BuildOrder.IsService(c.Value)).Select(c => c.Key) },
        };
        if (build.TimeoutMs is { } timeout)
            options.StepTimeoutMs = timeout;
        options.BuildArgs.Add(build.Arguments);
        options.Labels.Add(build.Labels);
        options.Secrets.Add(build.Secrets);
        return options;
    }

    /// <summary>Returns the images whose layers the build can use. A malformed name is left out, because it often has a
    /// variable that is set only elsewhere. The build works without this image, as with Docker.</summary>
    public static IEnumerable<string> CacheImagesOf(ServiceBuild build) =>
        Read(build, build.CacheFrom.Where(i => !i.Split(',').Contains("ref=")), BuildOptionSet.CacheImage)
            .Where(i => ImageReference.TryParse(i, out _, out _));

    private static IEnumerable<T> Read<T>(ServiceBuild build, IEnumerable<string> values, Func<string, T> read)
    {
        foreach (var value in values)
        {
            T result;
            try
            {
                result = read(value);
            }
            catch (FormatException malformed)
            {
                throw new RefusedException(
                    $"service {build.Service}: build: \"{value}\": {malformed.Message}", ExitCode.Usage);
            }
            yield return result;
        }
    }
}
