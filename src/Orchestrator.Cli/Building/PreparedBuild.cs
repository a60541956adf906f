using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Registries;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Parsing;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Building;

/// <summary>Reads everything that a build needs from this machine: the contexts, the Dockerfile and the logins. So most
/// errors appear before the agent begins.</summary>
internal sealed class PreparedBuild : IDisposable
{
    private const string ImagePrefix = "docker-image://";

    private readonly List<OpenedContext> _opened;

    private PreparedBuild(List<OpenedContext> opened, BuildJob job, IReadOnlyList<string> unusedArguments)
    {
        _opened = opened;
        Job = job;
        UnusedArguments = unusedArguments;
    }

    public BuildJob Job { get; }

    /// <summary>The names of `--build-arg` values that no ARG instruction of the Dockerfile declares.</summary>
    public IReadOnlyList<string> UnusedArguments { get; }

    /// <exception cref="RefusedException">The context or the Dockerfile cannot be used.</exception>
    public static async Task<PreparedBuild> ReadAsync(
        Session session, BuildRequest request, CancellationToken cancellation)
    {
        var opener = new ContextOpener(session.Streams.In, CacheDirectory(), session.Time);
        var opened = new List<OpenedContext>();
        try
        {
            var main = request.DockerfileText is { } text
                ? (await opener.OpenAsync(request.Context, cancellation))
                    with
                { Dockerfile = new("dockerfile_inline", text, null) }
                : await opener.OpenAsync(request.Context, request.Dockerfile, cancellation);
            opened.Add(main);
            var options = request.Options.Clone();
            (options.Dockerfile, options.DockerfileName) = (main.Dockerfile!.Text, main.Dockerfile.Name);
            var contexts = new Dictionary<string, OpenedContext>();
            foreach (var (name, place) in request.Contexts)
                if (place.StartsWith(ImagePrefix, StringComparison.Ordinal))
                    options.Contexts[name] = place[ImagePrefix.Length..];
                else
                    opened.Add(contexts[name] = Withhold(session, place, await opener.OpenAsync(place, cancellation)));
            options.FileContexts.Add(contexts.Keys);
            var (plan, unused) = Plan(options);
            contexts[""] = Withhold(session, request.Context, main);
            options.SshIds.Add(request.SshSockets.Keys);
            await AddLoginsAsync(session, options, plan, cancellation);
            return new PreparedBuild(opened, JobOf(main.Dockerfile, options, contexts, request), unused);
        }
        catch
        {
            opened.ForEach(c => c.Dispose());
            throw;
        }
    }

    public void Dispose() => _opened.ForEach(c => c.Dispose());

    // Everybody who may pull an image can read its files, so a build gets a secret only if it asks for it.
    private static OpenedContext Withhold(Session session, string place, OpenedContext context)
    {
        if (session.FindDecrypted?.Invoke(place) is not { Count: > 0 } decrypted)
            return context;
        var rules = context.Rules();
        session.Warn(decrypted.Where(path => !rules.Ignores(path)).Order(StringComparer.Ordinal).Select(path =>
            $"the build does not get the encrypted file {path}; name it in .dockerignore, and use `secrets` or "
            + "`build.secrets` if a program needs it"));
        return context.Without(decrypted);
    }

    private static BuildJob JobOf(
        DockerfileSource dockerfile, BuildOptions options, Dictionary<string, OpenedContext> contexts,
        BuildRequest request)
    {
        var all = contexts.Select(c => (Name: c.Key, Context: c.Value, Rules: c.Value.Rules()))
            .ToLookup(c => c.Context.ReadSome is not null);
        var whole = all[false].ToDictionary(c => c.Name, c => c.Context.Read(c.Rules));
        options.ListedContexts.Add(all[true].Select(c => c.Name));
        return new(dockerfile, options, whole, request.SshSockets)
        {
            Listed = all[true].ToDictionary(c => c.Name, c => new ListedContext(w => c.Context.ReadSome!(c.Rules, w))),
        };
    }

    /// <summary>Checks the Dockerfile, so that an error in it appears at once.</summary>
    private static (BuildPlan Plan, IReadOnlyList<string> UnusedArguments) Plan(BuildOptions options)
    {
        try
        {
            var platforms = options.Platforms.Select(p => PlatformNames.Parse(p)).Distinct().ToList();
            options.Platforms.Clear();
            options.Platforms.Add(platforms.Select(p => p.ToString()));
            var plan = BuildPlan.Create(Dockerfile.Parse(options.Dockerfile, options.DockerfileName), new BuildSettings
            {
                Arguments = options.BuildArgs,
                Target = options.Target,
                Contexts = [.. options.Contexts.Keys, .. options.FileContexts],
                TargetPlatform = platforms.FirstOrDefault(Platform.Current),
            });
            if (plan.SourceDateEpoch is { } epoch)
                options.SourceDateEpoch = epoch.ToUnixTimeSeconds();
            return (plan, plan.UnusedArguments());
        }
        catch (Exception malformed) when (malformed is DockerfileException or FormatException)
        {
            throw new RefusedException(malformed.Message, ExitCode.Usage);
        }
    }

    /// <summary>Adds the user's logins for the registries of the base images.</summary>
    private static async Task AddLoginsAsync(
        Session session, BuildOptions options, BuildPlan plan, CancellationToken cancellation)
    {
        foreach (var name in plan.Images().Concat(options.Contexts.Values).Concat(options.CacheFrom))
            if (ImageReference.TryParse(name, out var image, out _) && !options.Logins.ContainsKey(image.Registry)
                && await UserLogin.FindAsync(session, image, cancellation) is { } login)
                options.Logins[image.Registry] = login;
    }

    private static string? CacheDirectory()
    {
        var home = Environment.GetEnvironmentVariable("HOME");
        return Environment.GetEnvironmentVariable("XDG_CACHE_HOME") is { Length: > 0 } cache
            ? Path.Combine(cache, "orchestrator")
            : string.IsNullOrEmpty(home) ? null : Path.Combine(home, ".cache", "orchestrator");
    }
}
