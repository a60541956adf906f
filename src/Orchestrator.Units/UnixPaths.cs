namespace Orchestrator.Units;

/// <summary>The paths of Linux and macOS.</summary>
internal sealed class UnixPaths : PathRules
{
    public override string ListSeparator => ":";

    public override bool IsAbsolute(string path) => path.StartsWith('/');

    public override bool IsInHome(string path) => path is "~" or ['~', '/', ..];

    public override string? FindHome(Func<string, string?> environment) =>
        environment("HOME") ?? environment("USERPROFILE");

    public override string Resolve(string path, string directory) => Path.GetFullPath(Path.Combine(directory, path));

    public override bool IsWithin(string path, string directory) =>
        $"{path}/".StartsWith($"{directory.TrimEnd('/')}/", StringComparison.Ordinal);

    public override string OnNodes(string written, string local) => local;

    public override IEnumerable<string> PlacesOf(string program, Func<string, string?> environment) =>
        SplitList(environment("PATH")).Select(directory => Path.Combine(directory, program));
}
