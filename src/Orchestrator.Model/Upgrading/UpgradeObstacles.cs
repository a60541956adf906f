namespace Orchestrator.Model.Upgrading;

/// <summary>Finds the reasons why an upgrade must not begin.</summary>
public static class UpgradeObstacles
{
    // The free space that the data directory needs, as a multiple of the archive's size. The directory stores the
    // archive, its content and a copy of orcd, and some space must stay free.
    private const int StagedRatio = 8;

    // The free space that the directory of the programs needs, as a multiple of the archive's size. It stores the new
    // programs beside the old ones during the upgrade.
    private const int InstalledRatio = 5;

    // The first release that knows each format level, beginning with that of the oldest supported release.
    private static readonly string[] s_firstWithLevel = [ReleaseWindow.Oldest, "0.8.0"];

    /// <summary>Returns the reason why the servers of a release cannot read the cluster's data, if there is one.
    /// </summary>
    public static IEnumerable<string> OfFormat(string version, int level) =>
        from needed in s_firstWithLevel.Skip(level - ReleaseWindow.OldestLevel).Take(1)
        where ReleaseVersion.IsValid(version) && ReleaseVersion.Order.Compare(version.Split('-')[0], needed) < 0
        select $"release {version} cannot read the cluster's data, which has format level {level} and needs release "
            + $"{needed} or later; to go back, restore a backup from before the upgrade";

    /// <summary>
    /// Names the machines that this release would refuse. Nodes that are down count too, because no upgrade could reach
    /// them after their return.
    /// </summary>
    /// <param name="machines">The machines that answer.</param>
    /// <param name="absent">The nodes that do not answer.</param>
    /// <param name="level">The format level of the cluster.</param>
    public static IEnumerable<string> OfOldReleases(
        IEnumerable<UpgradeMachine> machines, IEnumerable<Node> absent, int level)
    {
        const string TooOld = $"which is before {ReleaseWindow.Oldest}";
        foreach (var machine in machines)
            if (machine.Members.Select(m => m.Programs.Version).FirstOrDefault(ReleaseWindow.IsTooOld) is { } version)
                yield return $"{machine.Hostname} runs release {version}, {TooOld}; {ReleaseWindow.Remedy}";
        foreach (var node in absent.Where(node => ReleaseWindow.IsTooOld(node.Description?.Version)))
            yield return $"{node.Hostname} is down and has release {node.Description.Version}, {TooOld}; install "
                + $"release {ReleaseWindow.Oldest} there, or remove it with `orc node rm {node.Hostname}`";
        if (level < ReleaseWindow.OldestLevel)
            yield return $"the cluster has format level {level}, and an upgrade needs {ReleaseWindow.OldestLevel}; "
                + $"it rises some seconds after all servers run release {ReleaseWindow.Oldest}";
    }

    /// <param name="machines">The machines to upgrade.</param>
    /// <param name="archiveBytes">The size of the compressed release.</param>
    public static IEnumerable<string> Of(IEnumerable<UpgradeMachine> machines, long archiveBytes) =>
        from machine in machines
        let programs = machine.Primary.Programs
        from obstacle in new[]
        {
            programs.Obstacle.Length > 0 ? programs.Obstacle : null,
            programs.Trial?.Phase == TrialPhase.TrialRuns ? "another upgrade of this machine runs" : null,
            Room(programs.FreeBytes, archiveBytes * StagedRatio, "its data directory"),
            Room(programs.FreeProgramBytes, archiveBytes * InstalledRatio, programs.Directory),
        }
        where obstacle is not null
        select $"{machine.Hostname}: {obstacle}";

    /// <summary>
    /// Names the machines for which no archive is there. Nodes that are down count too, because they could not follow
    /// the others when they return.
    /// </summary>
    /// <param name="machines">The machines that answer.</param>
    /// <param name="absent">The nodes that do not answer.</param>
    /// <param name="hasArchive">Tells whether there is an archive for an architecture.</param>
    public static IEnumerable<string> MissingArchives(
        IEnumerable<UpgradeMachine> machines, IEnumerable<Node> absent, Func<string, bool> hasArchive) =>
        from machine in machines.Select(m => (Name: m.Hostname, m.Architecture))
            .Concat(absent.Select(node => (Name: $"{node.Hostname} (down)", Architecture: ArchitectureOf(node))))
        where !hasArchive(machine.Architecture)
        group machine.Name by machine.Architecture into names
        select $"no archive has programs for {names.Key}, the architecture of {string.Join(", ", names)}; "
            + $"add orchestrator-VERSION-linux-{names.Key}.tar.gz to the command";

    public static string ArchitectureOf(Node node) => ProgramArchitecture.OfReported(node.Description?.Architecture);

    private static string? Room(long free, long needed, string place) => free >= needed ? null
        : $"{place} has {Amount.Bytes(free)} of free space, and the upgrade needs {Amount.Bytes(needed)}";
}
