using Orchestrator.Cli.Packages;

namespace Orchestrator.Cli.Upgrading;

/// <summary>The archives of one release, at most one for each architecture.</summary>
internal sealed class ReleaseArchives
{
    private const string Pattern = "orchestrator-*-linux-*.tar.gz", AnyArchitecture = "any architecture";
    private const int ArchivesMost = 16;
    private readonly Dictionary<string, ReleaseFile> _files = [];

    /// <param name="files">Archives that are known to be genuine.</param>
    public ReleaseArchives(IEnumerable<ReleaseFile> files)
    {
        foreach (var file in files.DistinctBy(file => file.Digest))
        {
            var architecture = ArchivePrograms.FindArchitecture(file.Path) ?? AnyArchitecture;
            if (!_files.TryAdd(architecture, file))
                throw new RefusedException(
                    $"{_files[architecture].Path} and {file.Path} both have programs for {architecture}; "
                    + "name one archive for each architecture",
                    ExitCode.Usage);
        }
    }

    /// <summary>Reads the named archives, and those in the named directories.</summary>
    public static async Task<IReadOnlyList<ReleaseFile>> ReadAsync(
        IEnumerable<string> paths, CancellationToken cancellation)
    {
        var files = paths.SelectMany(Expand).ToList();
        if (files.Count > ArchivesMost)
            throw new RefusedException(
                $"these are {files.Count} archives; name one for each architecture", ExitCode.Usage);
        return await Task.WhenAll(files.Select(file => ReleaseFile.ReadAsync(file, cancellation)));
    }

    /// <summary>Returns the archive for an architecture, or null. Scripts fit each architecture.</summary>
    public ReleaseFile? Find(string architecture) =>
        _files.GetValueOrDefault(architecture) ?? _files.GetValueOrDefault(AnyArchitecture);

    /// <summary>Says for which architecture each archive is.</summary>
    public IEnumerable<string> Describe() => _files.Select(file => $"{file.Value.Name} has programs for {file.Key}");

    private static IEnumerable<string> Expand(string path)
    {
        if (!Directory.Exists(path))
            return [path];
        return Directory.GetFiles(path, Pattern) is { Length: > 0 } files
            ? files.Order(StringComparer.Ordinal)
            : throw new RefusedException($"the directory {path} has no archive {Pattern}", ExitCode.Usage);
    }
}
