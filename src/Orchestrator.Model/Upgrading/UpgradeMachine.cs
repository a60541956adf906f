namespace Orchestrator.Model.Upgrading;

/// <summary>
/// A machine to upgrade. Its server and its agent are upgraded together, because they use the same programs.
/// </summary>
public sealed record UpgradeMachine(IReadOnlyList<UpgradeMember> Members)
{
    /// <summary>The daemon that runs the upgrade of the machine. This is the server if the machine has one.</summary>
    public UpgradeMember Primary { get; } = Members.MaxBy(m => m.Role)!;

    public string Hostname => Primary.Hostname;

    public string Architecture => ProgramArchitecture.OfReported(Primary.Programs.Architecture);

    public UpgradeRole Role => Primary.Role;

    /// <summary>True if all daemons run this version, and no trial can take it back.</summary>
    public bool Runs(string version) => Members.All(member =>
        member.Programs is { Current: true } programs && programs.Version == version
        && programs.Trial?.Phase != TrialPhase.TrialRuns);

    /// <summary>Returns the version of a daemon that is newer than the given one, or null.</summary>
    public string? FindNewerThan(string version) => Members.Select(member => member.Programs.Version)
        .FirstOrDefault(own => ReleaseVersion.IsValid(own) && ReleaseVersion.Order.Compare(own, version) > 0);

    public static IReadOnlyList<UpgradeMachine> Group(IEnumerable<UpgradeMember> members)
    {
        var all = members.ToList();
        var servers = all.FindAll(member => member.Role != UpgradeRole.Agent);
        var places = all.GroupBy(member => (servers.Find(member.SharesProgramsWith) ?? member).Programs.Place);
        return [.. places.Select(place => new UpgradeMachine([.. place]))];
    }
}
