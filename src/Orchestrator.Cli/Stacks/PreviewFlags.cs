using System.CommandLine;
using Orchestrator.Cli.Building;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Stacks;

/// <summary>The options by which `orc apply` and `orc plan` work on a preview.</summary>
internal sealed class PreviewFlags
{
    public const string UntrustedWarning = "--untrusted is experimental: the file can still read the variables and "
        + "files of this machine, with its credentials; let a Git source with --preview-forks deploy the files of "
        + "strangers";

    private readonly Option<string?> _name = Flag.Text(
        "--preview", "NAME", "deploy a temporary copy beside the stack; the name can be that of a branch (beta)");

    private readonly Option<long?> _life = Flag.Milliseconds(
        "--preview-for", "the preview ends after this time [lives in x-orc-preview, 7d]");

    private readonly Option<bool> _noData = Flag.Switch("--no-data", "a new preview begins with empty volumes");

    private readonly Option<bool> _untrusted = Flag.Switch(
        "--untrusted", "the preview gets no data, secrets or way out, and has a user namespace (experimental)");

    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _name, _life, _noData, _untrusted })
            command.Add(option);
    }

    /// <summary>Returns null without these options.</summary>
    public PreviewOptions? Read(ParseResult parse)
    {
        var options = new PreviewOptions
        {
            Name = parse.GetValue(_name) ?? "", LivesMs = parse.GetValue(_life) ?? 0,
            NoData = parse.GetValue(_noData), Untrusted = parse.GetValue(_untrusted),
        };
        if (parse.GetValue(_life) is < PreviewLimits.LifeLeastMs or > PreviewLimits.LifeMostMs)
            throw new RefusedException($"--preview-for: expected {PreviewLimits.LifeAccepted}", ExitCode.Usage);
        // With an unset variable as the name, the next option would be taken for it and lose its effect.
        if (options.Name.StartsWith('-'))
            throw new RefusedException($"--preview: expected a name, but got {options.Name}", ExitCode.Usage);
        if (parse.GetValue(_name) is not null)
            return options;
        return options.CalculateSize() == 0 ? null
            : throw new RefusedException("--preview-for, --no-data and --untrusted need --preview", ExitCode.Usage);
    }

    /// <summary>Returns the project as its preview needs it, or unchanged if the command is for a real stack.</summary>
    /// <param name="builds">True with --build, false with --no-build, and otherwise null.</param>
    public static ComposeResult Convert(Session session, ComposeResult files, PreviewOptions? options, bool? builds)
    {
        var stack = files.Spec!.Name;
        if (options is null && !PreviewNames.IsPreview(stack))
            return WithoutCleaningJob(files);
        // An empty name often comes from an unset variable, and must never lead to an apply of the parent.
        if (options is not null && PreviewNames.FindError(stack, options.Name) is { } error)
            throw new RefusedException($"--preview: {error}", ExitCode.Usage);
        return PreviewProject.Of(
            files, options is null ? stack : PreviewNames.StackOf(stack, options.Name),
            build => builds ?? IsBuilt(build), HasFiles, warning => session.Warn([warning]), ImageReference.Complete);
    }

    /// <summary>Returns the variable by which a compose file can tell that it is loaded for a preview.</summary>
    public static Dictionary<string, string> VariablesOf(PreviewOptions? options) => options is null ? []
        : new Dictionary<string, string> { [PreviewRoutes.NameVariable] = PreviewNames.LabelFor(options.Name) };

    // The job runs only in previews, so a real stack needs no image for it.
    private static ComposeResult WithoutCleaningJob(ComposeResult files)
    {
        if (CleaningJobs.Find(files.Spec!) is not { } job)
            return files;
        var spec = files.Spec!.Clone();
        CleaningJobs.Drop(spec);
        bool IsNeeded(ServiceBuild build) => build.Service != job.Name
            || spec.Services.Any(service => service.Container.Image == build.Image)
            || files.Builds.Any(other => other.Contexts.ContainsValue($"service:{job.Name}"));
        return files with { Spec = spec, Builds = [.. files.Builds.Where(IsNeeded)] };
    }

    private static bool IsBuilt(ServiceBuild build) => build.PullPolicy is not ("never" or "always")
        && !(build.IsNamed && ServiceBuilds.FindMissingFile(build) is not null);

    // Git keeps an empty directory for data only with a file such as .gitkeep.
    private static bool HasFiles(string path)
    {
        try
        {
            return File.Exists(path) || (Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path)
                .Any(entry => Path.GetFileName(entry) is not (".gitkeep" or ".gitignore" or ".keep")));
        }
        catch (UnauthorizedAccessException)
        {
            // A container of this machine has probably put its data there.
            return false;
        }
    }
}
