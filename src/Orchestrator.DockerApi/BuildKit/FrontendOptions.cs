using System.Globalization;
using Orchestrator.Engine;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Translates the options that a client gives to BuildKit's frontend for Dockerfiles.</summary>
internal static class FrontendOptions
{
    private const string ImageScheme = "docker-image://";

    private static readonly string[] s_read =
    [
        "filename", "target", "platform", "no-cache", "image-resolve-mode", "force-network-mode", "add-hosts",
        "shm-size", "build-arg", "label", "context", "cache-from", "cache-imports", "dockerfilekey", "contextkey",
    ];

    // These tell BuildKit how to work, or where the files came from.
    private static readonly string[] s_harmless =
    [
        "frontend.caps", "local-sessionid", "sharedkey", "input-metadata", "vcs", "source", "cmdline",
        "dockerfile.check", "multi-platform",
    ];

    public static BuildOptions Read(FrontendRequest request, CacheSettings cache, Action<string> warn)
    {
        if (request.Frontend is not ("dockerfile.v0" or "gateway.v0"))
            throw new BuildException(LinkedImages.NoGraphs);
        var given = request.Options;
        if (given.ContainsKey("requestid"))
            throw new BuildException("--call and --check are not supported; leave them out");
        string Text(string name) => given.GetValueOrDefault(name, "");
        string[] List(string name) => Text(name).Split(',', StringSplitOptions.RemoveEmptyEntries);
        var options = new BuildOptions
        {
            DockerfileName = given.GetValueOrDefault("filename", "Dockerfile"), Target = Text("target"),
            Platforms = { List("platform") }, NoCache = given.GetValueOrDefault("no-cache") is "",
            NoCacheStages = { List("no-cache") }, Pull = Text("image-resolve-mode") == "pull",
            Network = Text("force-network-mode"), ExtraHosts = { List("add-hosts") },
            ShmBytes = long.Parse($"0{Text("shm-size")}", CultureInfo.InvariantCulture),
            BuildArgs = { With(given, "build-arg:") }, Labels = { With(given, "label:") },
        };
        foreach (var (name, source) in With(given, "context:"))
            AddContext(options, name, source, request);
        AddCache(options, cache, warn);
        foreach (var name in given.Keys.Select(key => key.Split(':')[0]).Except([.. s_read, .. s_harmless]))
            warn($"{name} is not supported and has no effect");
        return options;
    }

    private static Dictionary<string, string> With(IDictionary<string, string> options, string prefix) =>
        options.Where(option => option.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(option => option.Key[prefix.Length..], option => option.Value);

    private static void AddContext(BuildOptions options, string name, string source, FrontendRequest request)
    {
        switch (source.Split(':', 2))
        {
            case ["local", _]:
                options.FileContexts.Add(name);
                break;
            case ["docker-image", _] when source.StartsWith(ImageScheme, StringComparison.Ordinal):
                options.Contexts[name] = source[ImageScheme.Length..];
                break;
            case ["input", var input]:
                options.Contexts[name] = LinkedImages.Read(request.Inputs.GetValueOrDefault(input));
                options.LocalContexts.Add(name);
                break;
            default:
                throw new BuildException(
                    $"context {name}: expected a directory, an image or a target; only `orc build` fetches URLs");
        }
    }

    private static void AddCache(BuildOptions options, CacheSettings cache, Action<string> warn)
    {
        foreach (var source in cache.Imports)
            if (source.Type == "registry" && source.Options.TryGetValue("ref", out var image))
                options.CacheFrom.Add(image);
            else
                warn($"a cache of the type {source.Type} is not supported and has no effect");
        options.InlineCache = cache.Exports.Any(export => export.Type == "inline");
        foreach (var export in cache.Exports)
            warn(export.Type == "inline" ? "the inline cache has no effect on Docker; only Orchestrator can read it"
                : $"a cache of the type {export.Type} is not supported and has no effect");
    }
}
