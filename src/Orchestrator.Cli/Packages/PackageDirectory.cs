namespace Orchestrator.Cli.Packages;

/// <summary>A directory of this machine with files of releases. It need not exist.</summary>
internal sealed record PackageDirectory(string Path)
{
    public bool Has(PackageSet set) => FilesOf(set).All(File.Exists);

    public IReadOnlyList<string> FilesOf(PackageSet set) =>
        [.. set.Names.Select(name => System.IO.Path.Combine(Path, name))];

    /// <summary>Returns the complete sets of all versions.</summary>
    public IEnumerable<PackageSet> List(PackageKind kind, string architecture)
    {
        var pattern = new PackageSet(kind, architecture, "*").Names[0];
        var (start, end) = (pattern.IndexOf('*'), pattern.Length - pattern.IndexOf('*') - 1);
        return
            from file in Directory.Exists(Path) ? Directory.GetFiles(Path, pattern) : []
            let set = new PackageSet(kind, architecture, System.IO.Path.GetFileName(file)[start..^end])
            where Has(set)
            select set;
    }
}
