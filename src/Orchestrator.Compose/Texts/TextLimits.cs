using System.Text;
using Orchestrator.Model;

namespace Orchestrator.Compose.Texts;

/// <summary>Tells which projects the cluster can keep. Every server has them in memory, for each kept apply.</summary>
public static class TextLimits
{
    public const int MaxFiles = 50, MaxBytes = 512 << 10, MaxNameBytes = 200;

    public static string? FindError(ComposeProject project)
    {
        if (project.Files.Count > MaxFiles)
            return $"the project has {project.Files.Count} further files, but the cluster keeps at most {MaxFiles}";
        var bytes = project.Files.Values.Concat(project.Environment.Values).Concat(project.Environment.Keys)
            .Concat(project.Profiles).Concat(project.Overrides).Append(project.Compose).Sum(Encoding.UTF8.GetByteCount);
        if (bytes > MaxBytes)
            return $"the files have {Amount.Bytes(bytes)}, but the cluster keeps at most {Amount.Bytes(MaxBytes)}";
        return (from file in project.Files
                let error = FindError(file.Key, file.Value, project.Files.Keys)
                where error is not null
                select $"file \"{Shorten(file.Key)}\": {error}").FirstOrDefault();
    }

    internal static bool IsName(string name) => Encoding.UTF8.GetByteCount(name) <= MaxNameBytes
        && !name.Any(letter => char.IsControl(letter) || letter == '\\')
        && name.Split('/').All(part => part is not ("" or "." or ".."));

    private static string? FindError(string name, string text, IEnumerable<string> names)
    {
        if (!IsName(name))
            return $"expected a path within the stack, such as conf/app.ini, of at most {MaxNameBytes} bytes";
        if (name.Split('/')[0] == TextProject.First)
            return "the compose file itself has this name";
        if (names.Any(other => other.StartsWith($"{name}/", StringComparison.Ordinal)))
            return "another file needs a directory of this name";
        return text.Contains('\0', StringComparison.Ordinal) ? "it has a NUL character, so it is not text" : null;
    }

    private static string Shorten(string name) =>
        string.Concat(name.Take(MaxNameBytes).Select(letter => char.IsControl(letter) ? '?' : letter));
}
