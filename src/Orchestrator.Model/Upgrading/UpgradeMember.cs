namespace Orchestrator.Model.Upgrading;

/// <summary>A server or an agent of the cluster, with its state before an upgrade.</summary>
/// <param name="Id">The id of the server or of the node.</param>
/// <param name="Hostname">The name of its machine.</param>
/// <param name="Role">Whether the daemon is an agent, a server, or the leading server.</param>
/// <param name="Programs">The answer of the daemon about its programs.</param>
public sealed record UpgradeMember(string Id, string Hostname, UpgradeRole Role, MachinePrograms Programs)
{
    /// <summary>The IP address that the daemon advertises, or an empty text.</summary>
    public string Address { get; init; } = "";

    /// <summary>
    /// True if both daemons have the same address and the same directory. Their places may differ all the same. If the
    /// machine is a container, the sandbox of the server shows the boot id of the container's host.
    /// </summary>
    public bool SharesProgramsWith(UpgradeMember other) =>
        Address.Length > 0 && Address == other.Address && DirectoryId == other.DirectoryId;

    private string DirectoryId => Programs.Place.Split('/', 2)[^1];
}
