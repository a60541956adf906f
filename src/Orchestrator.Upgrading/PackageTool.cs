namespace Orchestrator.Upgrading;

/// <summary>A package manager that may have installed the programs of this machine.</summary>
/// <param name="Ending">The ending of its package files.</param>
/// <param name="Query">The command that succeeds if a file belongs to one of its packages.</param>
/// <param name="Install">The command that installs package files, also those of the same or an older version.</param>
internal sealed record PackageTool(string Ending, IReadOnlyList<string> Query, IReadOnlyList<string> Install)
{
    public static PackageTool Dpkg { get; } =
        new PackageTool("deb", ["dpkg-query", "--search"], ["dpkg", "--install", "--force-confold"]);

    public static PackageTool Rpm { get; } = new PackageTool(
        "rpm", ["rpm", "--query", "--file"], ["rpm", "--upgrade", "--oldpackage", "--replacepkgs", "--replacefiles"]);

    public string Name => Install[0];
}
