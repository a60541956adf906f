namespace Orchestrator.Model;

/// <summary>The version of the Raft log's format. It decides which operations and fields a change may contain, because
/// a server that does not know one of them would compute another state. So the cluster's level rises only when all of
/// its servers know the next one. It never falls. A leader works at the level of the last release or a higher one, so
/// only the code that applies stored entries may ask for a lower level.</summary>
public static class FormatLevel
{
    /// <summary>The level of servers of the first release. They do not report a level.</summary>
    public const int First = 1;

    /// <summary>
    /// The second level. It adds the operations RenewNode, PrepareReplica, SetPrepared, ShiftTimes and
    /// RaiseFormatLevel. It also adds new records to the state: failed starts of nodes, volumes of removed nodes,
    /// reasons of replicas, the cluster's registry, revoked certificates, the rotation of the CA, the schedules of
    /// backups, and replicas that are newer than a restored backup.
    /// </summary>
    internal const int Second = 2;

    /// <summary>
    /// The third level. It adds the operations SetPathKind, InheritVolume and SetSurroundings. It also adds records of
    /// bind mounts, replicas that return with their node, the pool of subnets, and new fields of mounts and routes.
    /// Users, policies, the audit trail, the history of applies, the rotation of the data key and standbys need it.
    /// </summary>
    internal const int Third = 3;

    /// <summary>
    /// The fourth level. It adds the identity of data, the announced stops of nodes, the host names of slots, and the
    /// platforms of images. Incremental backups need it.
    /// </summary>
    internal const int Fourth = 4;

    /// <summary>
    /// The fifth level. It adds silent nodes with their settings, the absences of nodes, and replicas with one attempt.
    /// It also records which data each mount has last written, the homes of stacks, and renamed volumes and stacks.
    /// </summary>
    internal const int Fifth = 5;

    /// <summary>
    /// The sixth level. It adds the open questions of stacks, and the origins of their variables. It also adds the open
    /// ports of replicas, the former constraints of services, jobs that a rollback has skipped, and the conditions of
    /// nodes.
    /// </summary>
    internal const int Sixth = 6;

    /// <summary>The seventh level. The operations and fields that release 0.7.0 adds need it.</summary>
    internal const int Seventh = 7;

    /// <summary>The eighth level. The operations and fields that release 0.8.0 adds need it.</summary>
    public const int Eighth = 8;

    /// <summary>The highest level that this release knows.</summary>
    public const int Newest = Eighth;

    /// <summary>Returns the format level of a cluster. If the state has no record of the cluster, the first server is
    /// just founding it. Then it begins at the newest level of that server.</summary>
    public static int Of(Cluster? cluster) => cluster is null ? Newest : Math.Max(First, cluster.FormatLevel);
}
