using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Interpolation;

/// <summary>
/// The variables that the compose files of a project can use. They come from the environment and from <c>.env</c>
/// files, and the environment has precedence.
/// </summary>
internal sealed class ProjectVariables(ComposeRequest request, Report report)
{
    private const string FilesVariable = "COMPOSE_ENV_FILES";
    private const string DisableVariable = "COMPOSE_DISABLE_ENV_FILE";

    private readonly Dictionary<string, string> _ofFiles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _fileNames = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>The variables of the preview's own files.</summary>
    public Dictionary<string, string> OfPreview { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    public Dictionary<string, string> All => request.Environment.UnionBy(_ofFiles, each => each.Key).ToDictionary();

    public string? Find(string name)
    {
        report.Notes.UsedVariables.Add(name);
        var given = request.Environment.GetValueOrDefault(name);
        if ((given is not null ? "" : _fileNames.GetValueOrDefault(name)) is { } origin)
            report.Notes.Origins[name] = origin;
        return given ?? _ofFiles.GetValueOrDefault(name);
    }

    /// <summary>Reads the .env files that the user named, or else <c>.env</c> in the project's directory.</summary>
    public void Read()
    {
        if (Named() is { Count: > 0 } named)
            foreach (var path in named)
                Add(path, Read(path, isNamed: true, request.Environment.GetValueOrDefault, _ofFiles), wins: true);
        else
            ReadUsual(request.Directory);
    }

    /// <summary>
    /// Reads <c>.env</c> in the directory of the compose files, if that is not the project's directory. Variables that
    /// are already set keep their values.
    /// </summary>
    public void ReadBeside(string directory)
    {
        if (directory != request.Directory && Named().Count == 0)
            ReadUsual(directory);
    }

    private IReadOnlyList<string> Named() => request.EnvFiles.Count > 0 ? request.EnvFiles
        : (request.Environment.GetValueOrDefault(FilesVariable) ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries);

    private void ReadUsual(string directory)
    {
        if (!IsDisabled())
            Add(".env", Read(Path.Combine(directory, ".env"), isNamed: false, Find), wins: false);
    }

    private bool IsDisabled()
    {
        var value = request.Environment.GetValueOrDefault(DisableVariable) ?? "";
        var disabled = value.ToLowerInvariant() is "1" or "t" or "true";
        if (!disabled && value.ToLowerInvariant() is not ("" or "0" or "f" or "false"))
            report.Error(default, "", $"{DisableVariable} is \"{value}\"; expected true or false");
        return disabled;
    }

    private IReadOnlyDictionary<string, string> Read(
        string path, bool isNamed, Func<string, string?> lookup, IReadOnlyDictionary<string, string>? earlier = null)
    {
        var own = report with { File = path };
        var (text, error) = SourceFile.Read(request.Open, path);
        if (error is not null || (text is null && isNamed))
            own.Error(default, "", error ?? "there is no such file");
        return EnvironmentFile.Read(text ?? "", lookup, own, earlier);
    }

    private void Add(string path, IReadOnlyDictionary<string, string> values, bool wins)
    {
        foreach (var (name, value) in values)
        {
            if (wins || !_ofFiles.ContainsKey(name))
                (_ofFiles[name], _fileNames[name]) = (value, Path.GetFileName(path));
            if (request.PreviewEnvFiles.Contains(path))
                OfPreview[name] = value;
        }
    }
}
