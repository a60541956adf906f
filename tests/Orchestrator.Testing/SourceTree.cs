namespace Orchestrator.Testing;

/// <summary>The checked-out sources that this build was made from.</summary>
public static class SourceTree
{
    /// <summary>ORC_TREE names the files of a release, so that the tests of examples read its manual.</summary>
    public static string Root { get; } =
        Environment.GetEnvironmentVariable("ORC_TREE") ?? Find(AppContext.BaseDirectory);

    /// <summary>The directory of the programs under test.</summary>
    public static string Programs { get; } =
        Environment.GetEnvironmentVariable("ORC_BIN") ?? Path.Combine(Root, "out/bin");

    private static string Find(string from) =>
        File.Exists(Path.Combine(from, "Orchestrator.sln")) ? from : Find(Path.GetDirectoryName(from)!);
}
