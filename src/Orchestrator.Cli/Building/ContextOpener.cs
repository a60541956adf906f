using System.Runtime.Versioning;
using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;

namespace Orchestrator.Cli.Building;

/// <summary>Opens the build contexts that a user can name: a directory, a tar or a Dockerfile on standard input, a git
/// repository, and a file on a web server.</summary>
/// <param name="input">Standard input.</param>
/// <param name="cacheDirectory">The directory for caches; null for none.</param>
internal sealed class ContextOpener(Stream input, string? cacheDirectory, TimeProvider time)
{
    /// <param name="dockerfile">The Dockerfile that the user named; "-" for standard input, null for the standard
    /// name.</param>
    /// <exception cref="RefusedException">The context cannot be read, or it has no Dockerfile.</exception>
    public async Task<OpenedContext> OpenAsync(string context, string? dockerfile, CancellationToken cancellation)
    {
        if (dockerfile == "-")
        {
            if (context == "-")
                throw new RefusedException(
                    "the Dockerfile and the context cannot both come from standard input", ExitCode.Usage);
            var text = new DockerfileSource("Dockerfile", DockerfileSource.Read(input, "standard input"), null);
            return (await OpenAsync(context, cancellation)) with { Dockerfile = text };
        }
        if (Directory.Exists(context))
            return OpenDirectory(context) with { Dockerfile = DockerfileSource.Find(context, dockerfile) };
        return await OpenRemoteAsync(context, dockerfile, true, cancellation);
    }

    /// <summary>Opens a context whose Dockerfile is not needed.</summary>
    /// <exception cref="RefusedException">The context cannot be read.</exception>
    public Task<OpenedContext> OpenAsync(string context, CancellationToken cancellation) => Directory.Exists(context)
        ? Task.FromResult(OpenDirectory(context)) : OpenRemoteAsync(context, null, false, cancellation);

    public static RefusedException RefuseGit(string address) => new(
        $"{RemoteSource.Shown(address)}: orc reads git repositories only on Linux; clone it, and use the directory");

    public OpenedContext OpenDirectory(string path)
    {
        var ignore = Path.Combine(path, ".dockerignore");
        var read = OperatingSystem.IsLinux() ? ReaderOf(path) : (r, wanted) => PortableContext.Read(path, r, wanted);
        var text = File.Exists(ignore) ? DockerfileSource.Read(ignore) : null;
        return new OpenedContext(null, text, rules => read(rules, WantedPaths.All)) { ReadSome = read };
    }

    [SupportedOSPlatform("linux")]
    private Func<IgnoreRules, WantedPaths, ContextSource> ReaderOf(string path)
    {
        var cache = DigestCache.Open(cacheDirectory, Path.GetFullPath(path), time);
        return (rules, wanted) => DirectoryContext.Read(path, rules, wanted, cache);
    }

    private async Task<OpenedContext> OpenRemoteAsync(
        string context, string? dockerfile, bool needsDockerfile, CancellationToken cancellation)
    {
        if (context == "-")
            return OpenStream(input, dockerfile, needsDockerfile, "standard input");
        if (RemoteSource.IsGit(context) || context.StartsWith("github.com/", StringComparison.Ordinal))
            return OperatingSystem.IsLinux()
                ? await OpenGitAsync(context, dockerfile, needsDockerfile, cancellation) : throw RefuseGit(context);
        if (!RemoteSource.IsUrl(context))
            throw new RefusedException(
                $"there is no directory {context}; expected a directory, a URL or -", ExitCode.Usage);
        await using var download = await Download.OpenAsync(context, cancellation);
        return OpenStream(download, dockerfile, needsDockerfile, RemoteSource.Shown(context));
    }

    [SupportedOSPlatform("linux")]
    private static async Task<OpenedContext> OpenGitAsync(
        string context, string? dockerfile, bool needsDockerfile, CancellationToken cancellation)
    {
        var clone = await GitClone.MakeAsync(context, keepsGitDirectory: false, "", cancellation);
        try
        {
            return new OpenedContext(
                needsDockerfile ? clone.Dockerfile(dockerfile) : null, clone.ReadText(".dockerignore"), clone.Read,
                clone.Dispose);
        }
        catch
        {
            clone.Dispose();
            throw;
        }
    }

    /// <summary>Reads a tar or a single Dockerfile. The first bytes of the stream show which of them it is.</summary>
    private static OpenedContext OpenStream(Stream stream, string? dockerfile, bool needsDockerfile, string name)
    {
        var content = new PeekedStream(stream);
        if (!content.IsTar)
            return needsDockerfile && dockerfile is null
                ? new OpenedContext(
                    new DockerfileSource("Dockerfile", DockerfileSource.Read(content, name), null), null,
                    _ => ContextSource.Empty)
                : throw new RefusedException($"{name} is no tar, so it cannot be the build context", ExitCode.Usage);
        var tar = TarContext.Read(content);
        return new OpenedContext(
            needsDockerfile ? DockerfileSource.Find(tar, dockerfile) : null,
            tar.ReadText(".dockerignore", DockerfileSource.BytesMax + 1), tar.Source, tar.Dispose);
    }
}
