namespace Orchestrator.Cli.Setup;

/// <summary>The files of <c>make package</c> that are installed on new machines.</summary>
internal sealed class ReleasePackages(string directory)
{
    private const string Server = "orchestrator_*_amd64.deb", Client = "orchestrator-cli_*_amd64.deb";
    private const string Portable = "orchestrator-*-linux-amd64.tar.gz";

    private static string Remembered => Path.Combine(UserDirectories.Cache, "packages", Release.Version);

    /// <summary>The Debian packages that the directory has.</summary>
    public IReadOnlyList<string> Debian => [.. new[] { Server, Client }.Select(FindFile).OfType<string>()];

    public string Archive => FindFile(Portable) ?? throw new RefusedException(
        $"{directory} has no {Portable}, and the machine cannot use {Server} and {Client} from there");

    /// <summary>Finds the packages in the named directory, beside this program, or where an earlier command has kept
    /// them. The working directory is not searched, because its files would run as root on the machine.</summary>
    public static ReleasePackages Find(string? named)
    {
        var beside = Path.Combine(AppContext.BaseDirectory, "..", "packages");
        string[] places = named is null ? [beside, Remembered] : [named];
        return places.Where(Directory.Exists).Select(place => new ReleasePackages(Path.GetFullPath(place)))
            .FirstOrDefault(release => release.Files.Any()) ?? throw new RefusedException(
                named is null ? "the machine needs the packages; name the directory that has them with --packages"
                    : $"--packages {named}: expected a directory with {Server} and {Client}, or with {Portable}",
                ExitCode.Usage);
    }

    /// <summary>Keeps a copy, so that the next machine needs no <c>--packages</c>.</summary>
    public void Remember()
    {
        if (directory == Path.GetFullPath(Remembered))
            return;
        var unfinished = $"{Remembered}.{Environment.ProcessId}";
        try
        {
            Directory.CreateDirectory(unfinished);
            foreach (var file in Files)
                File.Copy(file, Path.Combine(unfinished, Path.GetFileName(file)), overwrite: true);
            if (Directory.Exists(Remembered))
                Directory.Delete(Remembered, recursive: true);
            Directory.Move(unfinished, Remembered);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The next command then asks for --packages.
        }
    }

    private IEnumerable<string> Files => new[] { Server, Client, Portable }.Select(FindFile).OfType<string>();

    private string? FindFile(string pattern)
    {
        var own = Path.Combine(directory, pattern.Replace("*", Release.Version, StringComparison.Ordinal));
        return File.Exists(own) ? own : Directory.GetFiles(directory, pattern) switch
        {
            [] => null,
            [var only] => only,
            _ => throw new RefusedException(
                $"{directory} has several files {pattern}, and none of this program's release; remove all but one",
                ExitCode.Usage),
        };
    }
}
