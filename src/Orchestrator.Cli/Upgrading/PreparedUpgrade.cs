using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>An upgrade that can begin, because all machines have unpacked and checked the release.</summary>
/// <param name="Machines">The machines in the order of the upgrade.</param>
/// <param name="Staged">The answer of each machine after it had unpacked the release.</param>
/// <param name="Problems">The problems that the cluster already had before the upgrade.</param>
internal sealed record PreparedUpgrade(
    IReadOnlyList<UpgradeMachine> Machines, IReadOnlyDictionary<UpgradeMachine, MachinePrograms> Staged,
    IReadOnlyList<Finding> Problems)
{
    /// <summary>Returns an upgrade with nothing left to do, for machines that run this version.</summary>
    public static PreparedUpgrade Needless(IReadOnlyList<UpgradeMachine> machines, string version)
    {
        var programs = new MachinePrograms { StagedVersion = version, Installed = true };
        return new PreparedUpgrade(machines, machines.ToDictionary(machine => machine, _ => programs), []);
    }

    public string Version => Staged.Values.First().StagedVersion;

    /// <summary>The machines that do not run the release yet.</summary>
    public IReadOnlyList<UpgradeMachine> Left { get; } =
        [.. Machines.Where(m => !Staged[m].Installed || m.Members.Any(d => !d.Programs.Current))];
}
