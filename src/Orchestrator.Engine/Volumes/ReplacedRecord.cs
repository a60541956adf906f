namespace Orchestrator.Engine.Volumes;

/// <summary>Describes files that other ones have replaced.</summary>
/// <param name="Id">The name by which users bring them back.</param>
/// <param name="Volume">The name or path of the volume that had them.</param>
/// <param name="AtMs">The cluster's time at which they were replaced.</param>
/// <param name="Reason">A few words for users.</param>
/// <param name="Stamp">The identity that they had, or null if they had none.</param>
/// <param name="IsPart">True if these are only some files of the volume.</param>
/// <param name="IsSnapshot">True for one of the many snapshots of a volume, which share their blocks.</param>
public sealed record ReplacedRecord(
    string Id, string Volume, long AtMs, string Reason, DataStamp? Stamp, bool IsPart = false, bool IsSnapshot = false);
