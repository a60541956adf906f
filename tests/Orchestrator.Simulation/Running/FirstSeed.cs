namespace Orchestrator.Simulation.Running;

/// <summary>Chooses the first seed of a sweep.</summary>
internal static class FirstSeed
{
    private const int Digits = 8;

    // First seeds are this far apart, so that sweeps do not overlap.
    private const ulong Distance = 10_000;

    /// <summary>Returns a random first seed.</summary>
    public static ulong New() => (ulong)Random.Shared.NextInt64(1L << (4 * Digits)) * Distance;
}
