namespace Orchestrator.Model.Specs;

/// <summary>Says with how much memory a replica counts when nodes are ranked.</summary>
public static class Sizes
{
    /// <summary>The size of a service that reserves nothing and is new. Smaller ones count as much, because they also
    /// need processors, and so that they cause no writes to the state.</summary>
    public const long AssumedBytes = 128L << 20;

    /// <param name="measuredBytes">The size that the service has in the state, or 0.</param>
    public static long Of(ServiceSpec spec, long measuredBytes) => Math.Max(measuredBytes, spec switch
    {
        { Reservations.MemoryBytes: > 0 } => spec.Reservations.MemoryBytes,
        { Limits.MemoryBytes: > 0 and < AssumedBytes } => spec.Limits.MemoryBytes,
        _ => AssumedBytes,
    });

    public static long MeasuredBytes(this Service? service) => service?.Size?.Bytes ?? 0;

    public static string Describe(ServiceSpec spec, long measuredBytes) =>
        $"it counts with {Amount.Bytes(Of(spec, measuredBytes))} of memory, "
        + (measuredBytes == Of(spec, measuredBytes) ? "which is the measured peak of its service"
            : spec.Reservations?.MemoryBytes > 0 ? "which it reserves" : "as long as it is not seen to need more");
}
