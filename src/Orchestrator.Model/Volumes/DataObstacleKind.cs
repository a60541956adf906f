namespace Orchestrator.Model.Volumes;

/// <summary>The reasons for which a replica must not start with some files, or these must not be deleted.</summary>
public enum DataObstacleKind
{
    /// <summary>The volume has continued on another node, or was given up.</summary>
    Outdated,

    /// <summary>Another node has the same data, and nothing tells which copy is newer.</summary>
    Rival,

    /// <summary>The cluster was restored, and a node that may have taken over has not returned.</summary>
    Unconfirmed,

    /// <summary>The owner's agent has started anew, and its files are not compared with the standby's yet.</summary>
    Uncompared,

    /// <summary>The owner lacks writes that its standby has.</summary>
    Behind,

    /// <summary>The files on the node are not those of the cluster's record.</summary>
    Foreign,

    /// <summary>Services will return to the files.</summary>
    Needed,

    /// <summary>The files are only a copy, but the volume itself is out of reach or in doubt.</summary>
    MayBeLast,

    /// <summary>A rename has copied the files, so further writes would be missing in the new volume.</summary>
    Renamed,

    /// <summary>A restored cluster does not know the volume, which a node that has not returned may have.</summary>
    Unknown,
}
