using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Keeps an agent of release 0.3.0 from starting a stored container without its isolation. That agent ignores
/// the level, but refuses an unknown capability, and keeps the container's files.</summary>
internal static class DowngradeGuard
{
    private const string Capability = "ISOLATION_NEEDS_A_NEWER_AGENT";

    /// <summary>Returns the record as it is written to the disk.</summary>
    public static T Add<T>(T record, Func<T, ContainerSpec?> specOf) where T : IDeepCloneable<T>
    {
        if (specOf(record) is null or { Isolation: Isolation.None })
            return record;
        var stored = record.Clone();
        specOf(stored)!.CapAdd.Add(Capability);
        return stored;
    }

    public static T Remove<T>(T stored, Func<T, ContainerSpec?> specOf)
    {
        specOf(stored)?.CapAdd.Remove(Capability);
        return stored;
    }
}
