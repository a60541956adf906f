namespace Orchestrator.Model.Volumes;

/// <summary>An answer of <see cref="DataRules"/> that forbids a start or a deletion.</summary>
/// <param name="Kind">The reason.</param>
/// <param name="Volume">The name of the volume.</param>
/// <param name="Node">The hostname of the node with the files.</param>
/// <param name="Others">The hostnames of the other nodes that matter, or the ids of the services.</param>
public sealed record DataObstacle(DataObstacleKind Kind, string Volume, string Node, IReadOnlyList<string> Others)
{
    private const int NamedMost = 3;

    /// <summary>True if the volume has a standby, with which it can continue.</summary>
    public bool CanFailOver { get; init; }

    /// <summary>True if the node no longer has the files, so that only their snapshots are left.</summary>
    public bool IsMissing { get; init; }

    /// <summary>True if a command must say which copy it means.</summary>
    public bool HasSeveralCopies { get; init; }

    /// <summary>True if the obstacle stays until a user has chosen a copy.</summary>
    public bool NeedsDecision =>
        Kind is DataObstacleKind.Rival or DataObstacleKind.Unconfirmed or DataObstacleKind.Behind;

    public string Problem => Kind switch
    {
        DataObstacleKind.Outdated => $"{Node} has only old files of volume {Volume}",
        DataObstacleKind.Rival => $"volume {Volume} has a copy on {Node} and another on {Named}, and each may have "
            + "writes that the other lacks",
        DataObstacleKind.Unconfirmed when IsMissing => $"volume {Volume} is no longer on {Node}, because the cluster "
            + $"was restored, and it may have moved to {Named}, which has not returned",
        DataObstacleKind.Unconfirmed => $"volume {Volume} on {Node} may be outdated, because the cluster was restored, "
            + $"and a newer copy may be on {Named}, which has not returned",
        DataObstacleKind.Unknown => $"volume {Volume} may be newer than the restored cluster, and its files may be on "
            + $"{Named}, which has not returned",
        DataObstacleKind.Uncompared => $"volume {Volume} on {Node} is being compared with its standby",
        DataObstacleKind.Behind => $"the files of volume {Volume} on {Node} are missing, or older than the copy on "
            + $"{Named}, perhaps because its disk was replaced or rolled back",
        DataObstacleKind.Foreign => $"the files of volume {Volume} on {Node} are not those that the cluster knows, "
            + "perhaps because its disk was replaced or rolled back",
        DataObstacleKind.Renamed => $"volume {Volume} was renamed to {Named}",
        DataObstacleKind.Needed => $"volume {Volume} is needed by {string.Join(", ", Others)}",
        _ => $"{Node} may have the last good copy of volume {Volume}, because the one on {Named} is lost or in doubt",
    };

    public string Remedy => Kind switch
    {
        DataObstacleKind.Rival => $"choose one with {Keep(Node)} or {Keep(Others[0])}",
        DataObstacleKind.Unconfirmed when IsMissing =>
            $"start {Named}, or continue with the newest snapshot by `orc volume restore {Volume} "
            + (HasSeveralCopies ? $"--node {Node} --at 0s`" : "--at 0s`"),
        DataObstacleKind.Unconfirmed => $"start {Named}, or continue with these files by {Keep(Node)}",
        DataObstacleKind.Unknown => $"start {Named}, bring a backup by `orc volume restore {Volume} FILE --node NODE`, "
            + $"or begin with an empty volume by removing each lost node, as with `orc node rm --force {Others[0]}`",
        DataObstacleKind.Behind => $"{Failover} continues with the newer copy, and {Keep(Node)} with the older files; "
            + $"the failover needs {Named} to be up",
        DataObstacleKind.Foreign or DataObstacleKind.Outdated => $"{Keep(Node)} continues with them"
            + (CanFailOver ? $", and {Failover} with the standby's copy" : ""),
        DataObstacleKind.Renamed => $"apply the file that mounts {Named}, or take the rename back by {Keep(Node)}",
        DataObstacleKind.Needed => "use --force to remove it anyway, and they will begin with an empty one",
        DataObstacleKind.MayBeLast => $"bring back {Named}, or continue with this copy by "
            + (CanFailOver ? Failover : Keep(Node)),
        _ => "this takes a few seconds",
    };

    private string Named =>
        string.Join(" and ", Others.Take(NamedMost)) + (Others.Count > NamedMost ? " and more" : "");

    private string Failover => $"`orc volume failover {Volume}`";

    public override string ToString() => $"{Problem}; {Remedy}";

    private string Keep(string node) => $"`orc volume keep {Volume} --node {node}`";
}
