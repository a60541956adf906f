using System.Collections;
using System.CommandLine;
using System.CommandLine.Parsing;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Defines the options that name compose files, such as --file and --profile, and reads the files.</summary>
internal sealed class ComposeOptions
{
    private const int MaxErrorsShown = 50, MaxInputBytes = 32 << 20;

    private readonly Option<string[]> _files = new("--file", "-f")
    {
        Description = "compose file; repeat it for files that override the first; - reads standard input "
            + "[COMPOSE_FILE, compose.yaml and compose.override.yaml here]",
        HelpName = "FILE",
    };

    private readonly Option<string[]> _profiles = new("--profile")
    {
        Description = "include the services of this profile; * includes all [COMPOSE_PROFILES]",
        HelpName = "NAME",
    };

    private readonly Option<string[]> _environmentFiles = new("--env-file")
    {
        Description =
            "file with variables; later files override earlier ones [COMPOSE_ENV_FILES, .env beside the compose file]",
        HelpName = "FILE",
    };

    private readonly Option<string?> _name = new("--name", "-n", "-p", "--project-name")
    {
        Description = "name of the stack [COMPOSE_PROJECT_NAME, name: in the file, the file's directory]",
        HelpName = "NAME",
    };

    private readonly Option<string?> _directory = Flag.Text(
        "--project-directory", "DIR", "where relative paths and .env are [the directory of the first file]");

    private byte[]? _input;

    /// <summary>True if the command has a cluster, whose settings then apply to the files.</summary>
    public bool AsksCluster { get; init; }

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _files, _profiles, _environmentFiles, _name, _directory })
            command.Add(option);
    }

    public StackSpec Load(Session session, ParseResult parse) => Read(session, parse).Spec!;

    /// <summary>Reads the files. Warnings go to the error stream.</summary>
    /// <returns>The loaded files. The result contains no errors, because these are thrown as an exception.</returns>
    /// <exception cref="RefusedException">The files are invalid. The message lists all errors.</exception>
    public ComposeResult Read(
        Session session, ParseResult parse, PreviewOptions? preview = null, IReadOnlyList<string>? services = null)
    {
        string TraefikLabels() => AsksCluster ? FetchTraefikLabels(session) : "";
        var result = session.LoadSource?.Invoke(TraefikLabels)
            ?? LoadNamed(session, parse, TraefikLabels, preview, services ?? []);
        if (AsksCluster && preview is null && result.RelativePaths.Count > 0)
            result = MoveHome(session, result);
        session.CheckSource?.Invoke(result);
        session.Warn(result.Warnings);
        return result.Spec is not null ? result : throw new RefusedException(Words(result.Errors), ExitCode.Usage);
    }

    /// <summary>Reads the files for a cluster, and prints nothing. The result may have errors.</summary>
    public ComposeResult ReadQuietly(Session session, ParseResult? parse, IReadOnlyList<string> services)
    {
        var result = LoadNamed(session, parse, () => FetchTraefikLabels(session), null, services);
        return result is { Spec.Name: var stack, RelativePaths.Count: > 0 }
            ? ProjectHome.Move(result, FetchHome(session, stack)) : result;
    }

    /// <summary>Returns the names of the services in all profiles, or null if the files cannot be read.</summary>
    public List<string>? FindServices(Session session, ParseResult? parse) =>
        FindDocument(session, parse) is { } files ? [.. files.Services, .. files.Inactive] : null;

    /// <summary>Merges the files without reading their values. Returns null if that fails.</summary>
    public ComposeDocument? FindDocument(Session session, ParseResult? parse) =>
        TryRead(() => ComposeLoader.Merge(RequestOf(session, parse)).Document);

    /// <inheritdoc cref="ComposeLoader.Merge"/>
    /// <exception cref="RefusedException">The files are invalid.</exception>
    public ComposeDocument Merge(Session session, ParseResult parse, IReadOnlyList<string> services, bool isLiteral)
    {
        var (files, errors) = ComposeLoader.Merge(RequestOf(session, parse) with { Services = services }, isLiteral);
        return errors.Count == 0 && files is not null ? files
            : throw new RefusedException(Words(errors), ExitCode.Usage);
    }

    /// <summary>Returns true for <c>-p</c> without <c>-f</c>, with which Docker Compose reads no file.</summary>
    public bool NamesOnlyProject(ParseResult parse) =>
        ValuesOf(parse, _name) is [_, ..] && ValuesOf(parse, _files) is [];

    /// <summary>Returns false if only <c>-p</c> names the project.</summary>
    public bool HasFiles(Session session, ParseResult parse) => ComposeLoader.HasFiles(RequestOf(session, parse));

    /// <summary>Returns the stack that the compose file of the current directory names, or null.</summary>
    public static ProjectName? FindStack(Session session) => new ComposeOptions().FindProject(session, null);

    /// <summary>Returns the stack that the options or the files name, or null.</summary>
    public ProjectName? FindProject(Session session, ParseResult? parse)
    {
        var request = RequestOf(session, parse);
        var project = TryRead(() => ComposeLoader.FindProject(request));
        return request.StackName is { } name ? new ProjectName(project?.Stack ?? name, null) : project;
    }

    private static T? TryRead<T>(Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string FetchTraefikLabels(Session session) =>
        session.Api.GetClusterInfo(new GetClusterInfoRequest()).Settings?.TraefikLabels ?? "";

    // `orc compose` also takes these options before its verb.
    private static string[] ValuesOf(ParseResult? parse, Option option)
    {
        var before = (parse?.CommandResult.Parent as CommandResult)?.Children.OfType<OptionResult>()
            .Where(result => result.Option.Name == option.Name) ?? [];
        var results = before.Append(parse?.GetResult(option)).OfType<OptionResult>();
        return [.. results.SelectMany(result => result.Tokens).Select(token => token.Value)];
    }

    private static ComposeResult MoveHome(Session session, ComposeResult project)
    {
        var stack = project.Spec!.Name;
        if (PreviewNames.IsPreview(stack))
            return project;
        var moved = ProjectHome.Move(project, FetchHome(session, stack));
        if (moved.Facts.Home != project.Directory && !moved.Spec!.Equals(project.Spec))
            session.Error.WriteLine(
                $"note: on the nodes, the relative paths of stack {stack} begin at {Text.OneLine(moved.Facts.Home)}");
        return moved;
    }

    private static StackHome FetchHome(Session session, string stack) =>
        session.Api.GetStackHome(new GetStackHomeRequest { Stack = stack });

    private ComposeResult LoadNamed(
        Session session, ParseResult? parse, Func<string> traefikLabels, PreviewOptions? preview,
        IReadOnlyList<string> services)
    {
        var request = RequestOf(session, parse);
        if (request.Files.Count(f => f == "-") > 1)
            throw new RefusedException(
                "`-f -` is given twice, but standard input can be read only once; remove one of them", ExitCode.Usage);
        if (preview is { Untrusted: true })
            session.Warn([PreviewFlags.UntrustedWarning]);
        var own = request.EnvFiles.Where(file => preview is not null && Path.GetFileName(file) != ".env");
        var project = ComposeLoader.Load(request with
        {
            Environment = PreviewFlags.VariablesOf(preview).UnionBy(request.Environment, v => v.Key).ToDictionary(),
            PreviewEnvFiles = [.. own],
            Services = services,
            TraefikLabels = traefikLabels,
            Export = AsksCluster ? stack => ExportCommand.Fetch(session, stack) : null,
        });
        if (AsksCluster && project.Spec is not null && !request.Files.Contains("-"))
            project.Facts.Identity = LocalProject.Identify(project.LocalDirectory);
        return project;
    }

    // Relative paths in a compose file begin at the directory of the first file. Paths in the options, such as --file,
    // begin at the current directory.
    private ComposeRequest RequestOf(Session session, ParseResult? parse)
    {
        var (files, here) = (ValuesOf(parse, _files), session.Directory ?? Directory.GetCurrentDirectory());
        var directory = ValuesOf(parse, _directory) is [.., var named]
            ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(named, here))
            : ComposeRequest.DirectoryOf(files, here);
        Stream? OpenHere(string path) => path == "-" ? OpenInput(session) : Open(Path.Combine(here, path));
        return new ComposeRequest(directory, OpenHere, ProcessEnvironment())
        {
            Files = files, EnvFiles = ValuesOf(parse, _environmentFiles), Profiles = ValuesOf(parse, _profiles),
            StackName = ValuesOf(parse, _name).LastOrDefault(),
        };
    }

    // A command may read the files twice. The loader refuses a file long before this limit.
    private MemoryStream OpenInput(Session session)
    {
        if (_input is null)
        {
            var buffer = new byte[MaxInputBytes];
            _input = buffer[..session.Streams.In.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)];
        }
        return new MemoryStream(_input);
    }

    private static FileStream? Open(string path) => File.Exists(path) ? File.OpenRead(path) : null;

    private static string Words(IReadOnlyList<Diagnostic> errors) =>
        string.Join('\n', errors.Take(MaxErrorsShown)) + (errors.Count > MaxErrorsShown ? $"\nand {errors.Count - MaxErrorsShown} more errors" : "");

    private static Dictionary<string, string> ProcessEnvironment()
    {
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
            .ToDictionary(e => (string)e.Key, e => (string?)e.Value ?? "");
        // Only shells set PWD, so it is missing under sudo. Docker Compose adds it, too.
        variables.TryAdd("PWD", Environment.CurrentDirectory);
        return variables;
    }
}
