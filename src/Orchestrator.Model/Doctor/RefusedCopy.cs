namespace Orchestrator.Model.Doctor;

/// <summary>A machine that may not join, because another running machine has the same identity. It is a copy of that
/// machine, or the original that came back later.</summary>
public sealed record RefusedCopy(
    string NodeId, string HolderHostname, string HolderAddress, string Hostname, string Address, string IdentityDirectory)
{
    public string Problem =>
        $"it has the identity of node {HolderHostname} ({NodeId}), which is up at {HolderAddress}; probably its disk "
        + "was copied from there";

    public string Remedy =>
        $"to make {Hostname} a node of its own, stop `orcd agent` there, remove {Directory}, and start the agent with "
        + "--join and --token ('orc cluster info --tokens' prints both)";

    private string Directory => IdentityDirectory.Length > 0 ? IdentityDirectory : "the directory 'agent' in its data directory";

    public Finding ToFinding() => new() { Machine = Hostname, Subject = "identity", Problem = Problem, Remedy = Remedy };
}
