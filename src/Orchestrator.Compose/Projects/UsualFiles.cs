using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Projects;

/// <summary>Finds the compose files if the user names none.</summary>
internal static class UsualFiles
{
    public const string First = "compose.yaml";

    // The usual names of compose files. If a directory has several of them, the first one in this list is used, as in
    // Docker Compose.
    private static readonly string[] s_names = [First, "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

    private static readonly string[] s_overrides =
    [
        "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml",
    ];

    /// <summary>
    /// Returns the files that COMPOSE_FILE lists, separated by COMPOSE_PATH_SEPARATOR or as in PATH. If the former is
    /// not set, the result is compose.yaml or a file with a similar name, and its override file. They are searched in
    /// the project's directory and then in those above it.
    /// </summary>
    public static IReadOnlyList<string> Find(ComposeRequest request, Func<string, string?> lookup, Report report)
    {
        if (lookup("COMPOSE_FILE") is { Length: > 0 } named)
            return named.Split(
                lookup("COMPOSE_PATH_SEPARATOR") is { Length: > 0 } separator ? separator : request.Paths.ListSeparator,
                StringSplitOptions.RemoveEmptyEntries);
        for (var directory = request.Directory; directory is not null;
            directory = request.IsOfSource ? null : Path.GetDirectoryName(directory))
            if (Choose(s_names, directory) is { } file)
                return Choose(s_overrides, directory) is { } over ? [file, over] : [file];
        return [];

        string? Choose(string[] names, string directory)
        {
            var found = names.Where(n => Exists(request, Path.Combine(directory, n)))
                .Select(n => directory == request.Directory ? n : Path.Combine(directory, n)).ToList();
            if (found.Count > 1)
                (report with { File = found[0] })
                    .Warn(default, "", $"is used instead of {string.Join(" and ", found.Skip(1))} beside it");
            return found.FirstOrDefault();
        }
    }

    private static bool Exists(ComposeRequest request, string path)
    {
        using var stream = request.Open(path);
        return stream is not null;
    }
}
