namespace Orchestrator.Model.State;

/// <summary>Previews and drills are copies of a real stack, with its addresses and often its secrets. So they reach
/// nothing outside and publish no port, unless that stack opens them.</summary>
public static class Openings
{
    public const string OutsidePermit = "preview:outside", PortsPermit = "preview:ports";

    /// <summary>Returns whether a stack lets its copies reach the outside.</summary>
    /// <param name="spec">The spec of that stack, or null if it has none.</param>
    /// <param name="needsPermit">True if the key in its file, which each deployer can write, is not enough.</param>
    public static bool OpensWayOut(AccountRecords accounts, string stack, StackSpec? spec, bool needsPermit = false) =>
        spec?.Preview is not { HasOutside: true, Outside: false }
        && (accounts.PolicyOf(stack).Permits.Contains(OutsidePermit)
            || (!needsPermit && spec?.Preview is { Outside: true }));

    public static bool OpensPorts(AccountRecords accounts, string stack) =>
        accounts.PolicyOf(PreviewNames.RootOf(stack)).Permits.Contains(PortsPermit);

    public static bool DrillClosesPorts(this ClusterState state, string stack) =>
        state.Cluster is { IsDrill: true } && !OpensPorts(state.Accounts, stack);
}
