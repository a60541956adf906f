using Orchestrator.BuildContexts;

namespace Orchestrator.Cli.Building;

/// <summary>The text of a Dockerfile, and that of the ignore file beside it.</summary>
/// <param name="Name">The file's name for messages.</param>
/// <param name="Ignore">The text of `NAME.dockerignore`; null for none.</param>
internal sealed record DockerfileSource(string Name, string Text, string? Ignore)
{
    public const int BytesMax = 1 << 20;

    private static readonly string[] s_standardNames = ["Dockerfile", "dockerfile", "Containerfile"];

    public static IReadOnlyList<string> StandardNames => s_standardNames;

    /// <param name="named">The path that the user gave; null for the standard names.</param>
    public static bool Exists(string directory, string? named) => named is not null ? File.Exists(named)
        : s_standardNames.Any(n => File.Exists(Path.Combine(directory, n)));

    /// <summary>Finds the Dockerfile of a directory.</summary>
    /// <param name="named">The path that the user gave; null for the standard names.</param>
    /// <exception cref="RefusedException">It does not exist, or it is too large.</exception>
    public static DockerfileSource Find(string directory, string? named)
    {
        var path = named ?? s_standardNames.Select(n => Path.Combine(directory, n)).FirstOrDefault(File.Exists)
            ?? throw new RefusedException(
                $"there is no Dockerfile in {directory}; name one with orc build -f FILE, or with the compose key "
                + "build.dockerfile", ExitCode.Usage);
        if (!File.Exists(path))
            throw new RefusedException($"there is no file {path}", ExitCode.Usage);
        var shown = path.StartsWith(directory + "/", StringComparison.Ordinal) ? path[(directory.Length + 1)..] : path;
        var ignore = path + ".dockerignore";
        return new DockerfileSource(shown, Read(path), File.Exists(ignore) ? Read(ignore) : null);
    }

    /// <summary>Finds the Dockerfile of a tar.</summary>
    /// <exception cref="RefusedException">It does not exist.</exception>
    public static DockerfileSource Find(TarContext tar, string? named)
    {
        string? Text(string path) => tar.ReadText(path, BytesMax + 1);
        var name = (named is null ? s_standardNames : [named]).FirstOrDefault(n => Text(n) is not null)
            ?? throw new RefusedException($"the build context has no {named ?? "Dockerfile"}", ExitCode.Usage);
        return new DockerfileSource(name, Text(name)!, Text(name + ".dockerignore"));
    }

    /// <exception cref="RefusedException">The text is too long.</exception>
    public static string Read(Stream stream, string name)
    {
        var bytes = new byte[BytesMax + 1];
        var length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        return length <= BytesMax ? MarkedText.Decode(bytes, length)
            : throw new RefusedException(
                $"{name} has more than {BytesMax} bytes, so it is no Dockerfile", ExitCode.Usage);
    }

    public static string Read(string path)
    {
        using var file = File.OpenRead(path);
        return Read(file, path);
    }
}
