using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Loading;

/// <summary>Reads an env file that a command names, by the rules of <c>env_file</c>.</summary>
public static class VariableFile
{
    /// <param name="open">Returns null for a missing file.</param>
    public static (IReadOnlyDictionary<string, string> Variables, IReadOnlyList<Diagnostic> Errors) Read(
        string path, Func<string, Stream?> open, Func<string, string?> lookup)
    {
        var (report, (text, error)) = (new Report(path), SourceFile.Read(open, path));
        if (error is not null || text is null)
            report.Error(default, "", error ?? "there is no such file");
        var variables = report.Within(
            () => EnvironmentFile.Read(text ?? "", lookup, report), () => new Dictionary<string, string>());
        return (variables, report.Errors);
    }
}
