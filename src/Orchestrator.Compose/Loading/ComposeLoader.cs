using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Projects;
using Orchestrator.Compose.Services;
using Orchestrator.Compose.Stacks;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Loading;

/// <summary>Converts the compose files of a project to a StackSpec, the message that servers can apply.</summary>
public static class ComposeLoader
{
    private const string NoFile = "there is no such file; name a compose file";

    /// <summary>Loads a project that has only one compose file. The parameters are explained at
    /// <see cref="ComposeRequest"/>.</summary>
    public static ComposeResult Load(
        string file, string directory, Func<string, Stream?> open, IReadOnlyDictionary<string, string> environment, string? stackName = null) =>
        Load(new ComposeRequest(directory, open, environment) { Files = [file], StackName = stackName });

    public static ComposeResult Load(ComposeRequest request)
    {
        var report = ReportFor(request);
        var result = report.Within(
            () => Load(request, report), () => new ComposeResult(null, report.Errors, report.Warnings));
        return result with { Missing = report.Notes.Missing, Notes = report.Notes };
    }

    /// <summary>Returns the name of the project's stack, or null if no compose file can be read. It looks at no
    /// service, so a missing variable or secret does no harm.</summary>
    public static string? FindName(ComposeRequest request) =>
        FindProject(request) is { Error: null } project ? project.Stack : null;

    /// <summary>Returns the name like <see cref="FindName"/>, but also for broken files.</summary>
    public static ProjectName? FindProject(ComposeRequest request) => Find(request, FindProject);

    private static Report ReportFor(ComposeRequest request) =>
        new Report(Path.Combine(request.Directory, UsualFiles.First)) { OwnKeys = OwnKeyPlaces.Known };

    private static T? Find<T>(ComposeRequest request, Func<ComposeRequest, Report, T?> find)
        where T : class
    {
        var report = ReportFor(request);
        return report.Within(() => find(request, report), () => null);
    }

    private static ProjectName? FindProject(ComposeRequest request, Report report)
    {
        (request, var files, var variables) = FindFiles(request, report);
        if (files.Count == 0)
            return null;
        var roots = new ComposeTree(request.Open, request.Paths, report)
            .ReadFiles(files, request.Directory, variables.Find);
        var name = StackName.Find(roots, request.StackName, request.Directory, variables.Find, report);
        if (!report.HasErrors && name.Length > 0)
            return new ProjectName(name, null);
        var error = report.HasErrors ? report.Errors[0]
            : new Diagnostic(files[0], 0, 0, "name", "has a variable that cannot be expanded");
        return new BrokenProject(request, variables.Find).FindName(files) is { } likely
            ? new ProjectName(likely, error) : null;
    }

    /// <summary>Returns whether the request names compose files, or its directory has one.</summary>
    public static bool HasFiles(ComposeRequest request) =>
        Find(request, (_, report) => FindFiles(request, report).Files) is not [];

    /// <summary>Merges the files, but reads none of their values. So a missing secret does no harm.</summary>
    /// <param name="isLiteral">True if variables stay as they are written.</param>
    /// <returns>No document if the files cannot be merged. There may be one despite errors.</returns>
    public static (ComposeDocument? Document, IReadOnlyList<Diagnostic> Errors) Merge(
        ComposeRequest request, bool isLiteral = false)
    {
        var report = ReportFor(request);
        return (report.Within(() => Merge(request, isLiteral, report), () => null), report.Errors);
    }

    private static ComposeDocument? Merge(ComposeRequest request, bool isLiteral, Report report)
    {
        (request, var files, var variables) = FindFiles(request, report);
        var (tree, name) = (new ComposeTree(request.Open, request.Paths, report) { IsLiteral = isLiteral }, "");
        var roots = tree.ReadFiles(files, request.Directory, variable => Lookup(variable, name, request, variables));
        if (files.Count == 0)
            report.Error(default, "", NoFile);
        if (report.HasErrors)
            return null;
        name = StackName.Find(roots, request.StackName, request.Directory, variables.Find, report);
        if (tree.Merge(roots, []) is not { } merged)
            return null;
        var inactive = new List<string>();
        var root = Profiles.Apply(merged, ProfilesOf(merged, request, variables.Find), inactive, report);
        return new ComposeDocument(new StackSpec { Name = name }, root, [.. Profiles.Names(merged)])
        {
            Inactive = inactive, Variables = variables.All, IsLiteral = isLiteral,
        };
    }

    private static string? Lookup(string variable, string stack, ComposeRequest request, ProjectVariables variables) =>
        variable != StackName.Variable ? variables.Find(variable)
            : stack.Length > 0 ? stack : request.StackName ?? variables.Find(variable) ?? "";

    private static List<string> ProfilesOf(YamlMapping merged, ComposeRequest request, Func<string, string?> lookup)
    {
        var asked = request.Profiles.Count > 0 ? request.Profiles : (lookup(Profiles.Variable) ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return [.. asked, .. Profiles.Names(merged, request.Services.Contains)];
    }

    private static (ComposeRequest Request, IReadOnlyList<string> Files, ProjectVariables Variables) FindFiles(
        ComposeRequest request, Report report)
    {
        var variables = new ProjectVariables(request, report);
        variables.Read();
        var files = request.Files.Count > 0 ? request.Files : UsualFiles.Find(request, variables.Find, report);
        if (request.Files.Count == 0)
            request = request with { Directory = ComposeRequest.DirectoryOf(files, request.Directory) };
        variables.ReadBeside(request.Directory);
        return (request, files, variables);
    }

    private static ComposeResult Load(ComposeRequest request, Report report)
    {
        (request, var files, var variables) = FindFiles(request, report);
        if (files.Count == 0)
            report.Error(default, "", NoFile);
        else
            report = report with { File = files[0] };
        var name = "";
        string? FindVariable(string variable) => Lookup(variable, name, request, variables);
        var tree = new ComposeTree(request.Open, request.Paths, report);
        var roots = tree.ReadFiles(files, request.Directory, FindVariable);
        if (report.HasErrors)
            return new ComposeResult(null, report.Errors, report.Warnings);
        name = StackName.Find(roots, request.StackName, request.Directory, variables.Find, report);
        if (request.IsOfSource)
            StackName.WarnOfOthers(roots, name, variables.Find, report);
        if (tree.Merge(roots, []) is not { } merged)
            return new ComposeResult(null, report.Errors, report.Warnings);
        var draft = new StackDraft(request.Open)
        {
            Spec = { Name = name }, TraefikMode = request.TraefikLabels, Request = request,
            PreviewVariables = variables.OfPreview,
        };
        var result = Read(merged, request, draft, FindVariable, report);
        result.Document?.Variables = variables.All;
        result.Facts.IsNamedByDirectory = StackName.IsOfDirectory(roots, request.StackName, variables.Find);
        result.Facts.Files = string.Join(' ', files.Select(Path.GetFileName));
        if (StackName.IsFixed(roots, request.StackName, variables.Find))
            result.Facts.NamedBy = result.Facts.Files;
        return result with { LocalDirectory = request.Directory, WrittenName = StackName.FindWritten(roots)?.Value };
    }

    /// <summary>Reads a file in the format of <c>.env</c>. Warnings count as errors, because a dollar sign in a
    /// password must not vanish as an unknown variable.</summary>
    public static (IReadOnlyDictionary<string, string> Variables, IReadOnlyList<Diagnostic> Errors) ReadVariables(
        string path, Func<string, Stream?> open)
    {
        var report = new Report(path) { OwnKeys = OwnKeyPlaces.Known };
        var text = SourceFile.Read(open, path).Text ?? "";
        var variables = report.Within(
            () => EnvironmentFile.Read(text, _ => null, report), () => new Dictionary<string, string>());
        return (variables, [.. report.Errors, .. report.Warnings]);
    }

    private static ComposeResult Read(
        YamlMapping merged, ComposeRequest request, StackDraft draft, Func<string, string?> lookup, Report report)
    {
        var asked = ProfilesOf(merged, request, lookup);
        // Read the values only if there is no error yet. Otherwise a value with an invalid variable would be reported
        // twice.
        var readable = !report.HasErrors;
        var root = readable ? Profiles.Apply(merged, asked, draft.Inactive, report) : merged;
        if (readable)
            root = ReadStack(root, request, draft, report);
        return report.HasErrors ? new ComposeResult(null, report.Errors, report.Warnings)
            : new ComposeResult(draft.Spec, [], report.Warnings)
            {
                Document = new ComposeDocument(draft.Spec, root, [.. Profiles.Names(merged)])
                {
                    Inactive = draft.Inactive,
                },
                Builds = draft.Builds,
                ProjectPaths = draft.BindSources.FindSent(draft.KeepsStored),
                KeepsStored = draft.KeepsStored,
                FromRegistry = draft.FromRegistry, OnlyScheduled = draft.OnlyScheduled,
                Facts = new ProjectFacts
                {
                    Unset = { report.Notes.Unset }, Origins = { report.Notes.Origins },
                    Empty = { report.Notes.Empty }, Inactive = { draft.Inactive },
                    WrittenKeys = WrittenKeyReader.Read(draft), IgnoredLabels = { draft.IgnoredLabels },
                },
                Directory = DataPaths.Normalize(
                    request.Paths.OnNodes(".", request.Paths.Resolve(".", request.Directory))),
                RelativePaths = report.Notes.RelativePaths,
            };
    }

    private static YamlMapping ReadStack(YamlMapping root, ComposeRequest request, StackDraft draft, Report report)
    {
        root = new StoredValues(request.Export is { } export ? () => export(draft.Spec.Name) : null, report)
            .Apply(root);
        var whole = new Field("", "", root.At, root, report);
        var before = report.ErrorCount;
        foreach (var entry in whole.Entries().Where(entry => HasEffect(entry.Key, request)))
            UsedGaps.Report(entry);
        // An error about a cut value could quote the rest of it.
        if (report.ErrorCount > before)
            return root;
        StackReader.Read(whole, draft);
        if (report.HasErrors)
            return root;
        ReadJobsOfCopies(draft, whole);
        report.Notes.DropUnusedMissing();
        return root;
    }

    private static bool HasEffect(string key, ComposeRequest request) =>
        key != "version" && (key != "name" || request.StackName is null);

    // With a misspelt name, the job would run in the parent. An exported file lacks it, because no parent has it.
    private static void ReadJobsOfCopies(StackDraft draft, Field root)
    {
        if (CleaningJobs.FindError(draft.Spec) is { } error
            && !(draft.KeepsStored && CleaningJobs.Find(draft.Spec) is null))
            root.Nearest("x-orc-preview/clean").Refuse(error);
        if (CheckJobs.FindError(draft.Spec) is { } wrong)
            root.Nearest("x-orc-preview/check").Refuse(wrong);
        CheckJobs.Rest(draft.Spec);
    }
}
