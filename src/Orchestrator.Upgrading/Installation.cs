namespace Orchestrator.Upgrading;

/// <summary>
/// Installs the rest of a release after its programs have passed their trial: systemd units, examples, and the records
/// of the package database.
/// </summary>
internal sealed class Installation(string release, string programs)
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(2), s_query = TimeSpan.FromSeconds(20);

    public IReadOnlyList<PackageTool> Tools { get; init; } = [PackageTool.Dpkg, PackageTool.Rpm];

    /// <summary>Returns the reason why a release cannot be installed here, or null if it can.</summary>
    public async Task<string?> FindObstacleAsync() =>
        await FindOwnerAsync() is { } owner && PackagesFor(owner).Length == 0
            ? $"{owner.Name} has installed the programs of this machine, and the archive has no .{owner.Ending} "
                + "packages; use an archive that has them, or install them by hand"
            : null;

    /// <summary>Lets the release check the kernel and the libraries, if its archive has the script.</summary>
    /// <exception cref="UpgradeException">This machine is too old for the release.</exception>
    public async Task CheckRequirementsAsync()
    {
        // A server without an agent does not need all libraries, so those that are absent do not count.
        if (Path.Combine(release, "requirements.sh") is var script && File.Exists(script))
            await OtherProgram.RunAsync(s_query, "sh", [script, "--with-packages"]);
    }

    public async Task RunAsync()
    {
        if (await FindOwnerAsync() is { } owner)
            await OtherProgram.RunAsync(s_limit, owner.Name, [.. owner.Install.Skip(1), .. PackagesFor(owner)]);
        else if (Path.GetFileName(programs) == "bin" && File.Exists(Script))
            await OtherProgram.RunAsync(s_limit, "env", [$"PREFIX={Path.GetDirectoryName(programs)}", Script]);
    }

    private string Script => Path.Combine(release, "install.sh");

    private string[] PackagesFor(PackageTool tool) => Directory.Exists(Path.Combine(release, "packages"))
        ? Directory.GetFiles(Path.Combine(release, "packages"), $"*.{tool.Ending}")
        : [];

    private async Task<PackageTool?> FindOwnerAsync()
    {
        foreach (var tool in Tools)
            if (await IsOwnerAsync(tool))
                return tool;
        return null;
    }

    private async Task<bool> IsOwnerAsync(PackageTool tool)
    {
        try
        {
            var owner = await OtherProgram.RunAsync(
                s_query, tool.Query[0], [.. tool.Query.Skip(1), Path.Combine(programs, "orcd")]);
            return owner.Length > 0;
        }
        catch (UpgradeException)
        {
            // The query fails if this machine lacks the manager, or if the program belongs to none of its packages.
            return false;
        }
    }
}
