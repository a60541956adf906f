using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Decides whom the kernel kills first if the memory of a node runs out. The kernel adds the score to the
/// thousandths of that memory which a process uses. So the score takes the reservation off again.</summary>
internal static class OomScores
{
    /// <summary>The score of a container without a reservation.</summary>
    public const int Usual = 500;

    // A score of 0 would mean that none is set.
    private const int Lowest = 1, Highest = 1000;

    /// <param name="nodeBytes">The memory that all containers of the node can use together.</param>
    public static int Of(ServiceSpec spec, long nodeBytes)
    {
        var written = spec.Container.OomScoreAdj;
        var reserved = Math.Min(spec.Reservations?.MemoryBytes ?? 0, nodeBytes) * 1000 / Math.Max(1, nodeBytes);
        return written < 0 ? written : (int)Math.Min(Highest, Math.Max(Lowest, Usual - reserved) + written);
    }
}
