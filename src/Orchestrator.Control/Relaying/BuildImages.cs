using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Finds the images that a build may pull, because its node gets only the logins for these.</summary>
internal static class BuildImages
{
    public static List<string> Of(BuildOptions options, Node node) =>
        [.. options.CacheFrom, .. options.Contexts.Values, .. OfDockerfile(options, node)];

    // A trigger of a base image can ask for any stage, so all stages count.
    private static List<string> OfDockerfile(BuildOptions options, Node node)
    {
        try
        {
            var own = node.Description is { Architecture: [_, ..] architecture }
                ? PlatformNames.Parse($"linux/{architecture}") : Oci.Platform.Current;
            var settings = new BuildSettings
            {
                Arguments = options.BuildArgs, Target = options.Target, BuildPlatform = own,
                Contexts = [.. options.Contexts.Keys, .. options.FileContexts],
                TargetPlatform = options.Platforms is [var first, ..] ? PlatformNames.Parse(first) : own,
            };
            var plan = BuildPlan.Create(Dockerfile.Parse(options.Dockerfile, options.DockerfileName), settings);
            var sources = plan.Stages.SelectMany(stage => stage.Sources).Where(source => source.Stage is null);
            return [.. sources.Select(source => source.Name).Except([.. settings.Contexts, "scratch"])];
        }
        catch (Exception e) when (e is DockerfileException or FormatException)
        {
            // The node reports the error with its place.
            return [];
        }
    }
}
