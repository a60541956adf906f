using System.Globalization;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Volumes;

/// <summary>Gives all replicas of a slot with data one host name, because programs such as RabbitMQ find their files by
/// it. The name follows from the service and the slot, so it needs no record and outlives the stack.</summary>
public static class SlotHostnames
{
    // The name looks like the short id that other replicas have as their host name.
    private const int Length = 12;

    /// <summary>Returns whether the replicas of a service get the host name of their slot. Runs of a job may overlap,
    /// so each has its own name.</summary>
    public static bool IsNeededBy(string service, ServiceSpec spec) =>
        LeavesNameOpen(spec) && VolumeNames.KeepsUnnamed(service, spec) && spec.WritesData();

    /// <summary>Returns the spec with the host name, unless the spec decides the name itself.</summary>
    public static ServiceSpec WithHostname(this ServiceSpec spec, string hostname)
    {
        if (hostname.Length == 0 || !LeavesNameOpen(spec))
            return spec;
        var own = spec.Clone();
        own.Container.Hostname = hostname;
        return own;
    }

    /// <summary>Returns whether a host name looks like that of a slot.</summary>
    public static bool HasForm(string hostname) =>
        hostname.Length == Length && hostname.All(c => char.IsAsciiLetterLower(c) || c is >= '2' and <= '7');

    /// <summary>Returns the name of a slot that has no record. Users' data depends on it, so it must never
    /// change.</summary>
    internal static string Computed(string serviceId, int slot) => OfReplica(SeedHash.Id(0, 0, serviceId, slot));

    /// <summary>Returns the name that a node gives to a replica whose spec has none.</summary>
    internal static string OfReplica(string id) => id[..Math.Min(Length, id.Length)];

    internal static string KeyOf(string serviceId, int slot) =>
        string.Create(CultureInfo.InvariantCulture, $"{serviceId}.{slot}");

    private static bool LeavesNameOpen(ServiceSpec spec) => spec is
    {
        StableIdentity: false, NetworkMode: not "host", Container: { Hostname.Length: 0, UtsMode: not "host" },
    };
}
