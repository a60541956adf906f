using System.Runtime.Versioning;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Loads a stack of a source, and checks each path that an apply would read.</summary>
[SupportedOSPlatform("linux")]
internal sealed class CheckoutStack(CheckoutFiles files, GitSettings settings, ReadStack stack)
{
    private const string ImagePrefix = "docker-image://";

    /// <summary>The builds that an apply would run, with their Dockerfiles and the files of their contexts.</summary>
    public List<(ServiceBuild Build, DockerfileSource? Dockerfile, IReadOnlyList<ContextFile> Files)> Contexts { get; }
        = [];

    /// <summary>The variables and files that the last load has lacked, also if it has failed.</summary>
    public IReadOnlyList<MissingInput> Missing { get; private set; } = [];

    /// <summary>Set if the stack is loaded for a preview.</summary>
    public PreviewOptions? Preview { get; init; }

    /// <summary>Returns the stack, or its errors.</summary>
    /// <param name="traefikLabels">Returns the cluster's default for <c>x-orc-traefik</c>.</param>
    /// <exception cref="RefusedException">The stack reads something that a source cannot have.</exception>
    public ComposeResult Load(Func<string> traefikLabels)
    {
        var directory = Path.GetFullPath(stack.Directory, files.Root);
        Explained(stack.Directory, () => files.Check(directory));
        var given = files.TakeVariables(stack.Name);
        var own = new Dictionary<string, string>(PreviewFlags.VariablesOf(Preview)) { ["PWD"] = directory };
        var request = new ComposeRequest(
            ComposeRequest.DirectoryOf(settings.Files, directory),
            path => files.Open(Path.GetFullPath(path, directory)),
            own.UnionBy(given, variable => variable.Key).ToDictionary())
        {
            Files = settings.Files, EnvFiles = settings.EnvFiles, Profiles = settings.Profiles, StackName = stack.Name,
            TraefikLabels = traefikLabels, IsOfSource = true,
            PreviewEnvFiles = Preview is null ? [] : settings.PreviewEnvFiles,
            ReplaceEnvFile = (path, isRequired) => given.Count > 0 && MayReplace(path, isRequired) ? given : null,
        };
        ComposeResult result = null!;
        Explained("the compose file cannot be read", () => result = ComposeLoader.Load(request));
        Missing = [.. result.Missing.Where(input => input.Name != PreviewRoutes.NameVariable)];
        foreach (var path in result.ProjectPaths)
            Explained(path.Place, () => files.CheckTree(path.Local));
        foreach (var build in result.Builds.Where(build => build.PullPolicy is not ("never" or "always")))
            Explained($"service {build.Service}: build", () => Check(build));
        return result with { ProjectPaths = [.. result.ProjectPaths.Select(InRepository)] };
    }

    /// <summary>Returns the name that an apply by hand would give the stack, or null.</summary>
    public string? FindOwnName()
    {
        var directory = Path.GetFullPath(stack.Directory, files.Root);
        var request = new ComposeRequest(
            ComposeRequest.DirectoryOf(settings.Files, directory),
            path => files.Open(Path.GetFullPath(path, directory)), new Dictionary<string, string>())
        {
            Files = settings.Files, EnvFiles = settings.EnvFiles,
        };
        try
        {
            return ComposeLoader.FindName(request);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException
            or RefusedException)
        {
            return null;
        }
    }

    private ProjectPath InRepository(ProjectPath path) => path with
    {
        Project = files.Root,
        InRepository = DataPaths.Normalize($"{SharedPaths.Top}/{files.Check(path.Local)}"),
    };

    // A file whose name is misspelled, or that was moved, must not give its services all variables of the source.
    private bool MayReplace(string envFile, bool isRequired)
    {
        if (Path.GetFileName(envFile) is not (".env" or "stack.env") && !(isRequired && files.IsKeptOut(envFile)))
            return false;
        // The variables for all stacks seldom have the passwords that the file in one stack's directory would have.
        var isOwn = stack.Directory is "" or "." || DataPaths.IsWithin(files.Check(envFile), stack.Directory);
        return !isOwn || !SourceLayout.IsPattern(settings) || files.HasVariablesOnlyFor(stack.Name);
    }

    private static void Explained(string place, Action read)
    {
        try
        {
            read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException
            or RefusedException)
        {
            throw new RefusedException($"{place}: {Text.OneLine(e.Message)}", ExitCode.Usage);
        }
    }

    private void Check(ServiceBuild build)
    {
        if (build.Ssh.Count > 0)
            throw new RefusedException(
                "a source has no SSH agent for the key ssh; pass a key or a token with build.secrets instead");
        var named = build.Contexts.Values.Where(
            place => !BuildOrder.IsService(place) && !place.StartsWith(ImagePrefix, StringComparison.Ordinal)).ToList();
        foreach (var context in named.Prepend(build.Context))
        {
            files.Check(Path.IsPathRooted(context) ? context : throw new RefusedException(Session.NoRemoteContext));
            files.Check($"{context}/.dockerignore");
        }
        if (build.DockerfileText is null)
            CheckDockerfile(build);
        // An apply skips such a build, and takes the image from its registry.
        if (build.IsNamed && ServiceBuilds.FindMissingFile(build) is not null)
            return;
        List(build, build.Context, needsDockerfile: build.DockerfileText is null);
        named.ForEach(context => List(build, context, needsDockerfile: false));
    }

    private void CheckDockerfile(ServiceBuild build)
    {
        var paths = build.Dockerfile is { } named ? [named]
            : DockerfileSource.StandardNames.Select(name => $"{build.Context}/{name}").ToList();
        foreach (var path in paths)
        {
            files.Check(path);
            files.Check(path + ".dockerignore");
            if (File.Exists(path))
                return;
        }
    }

    private void List(ServiceBuild build, string context, bool needsDockerfile)
    {
        if (!Directory.Exists(context))
            throw new RefusedException($"there is no directory {context}");
        using var opened = new ContextOpener(Stream.Null, null, TimeProvider.System).OpenDirectory(context) with
        {
            Dockerfile = needsDockerfile ? DockerfileSource.Find(context, build.Dockerfile) : null,
        };
        var listed = opened.Read(opened.Rules()).Files;
        try
        {
            foreach (var file in listed)
                files.Check($"{context}/{file.Path.ToStringUtf8()}");
        }
        catch (IOException e)
        {
            throw new RefusedException($"{e.Message}; if the build does not need it, name it in .dockerignore");
        }
        Contexts.Add((build, opened.Dockerfile, listed));
    }
}
