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

    public static IReadOnlyList<UpgradeMachine> Group(IEnumerable<UpgradeMember> members) =>
        [.. members.GroupBy(m => m.Programs.Place).Select(m => new UpgradeMachine([.. m]))];
}
