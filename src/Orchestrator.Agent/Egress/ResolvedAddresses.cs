namespace Orchestrator.Agent.Egress;

/// <summary>The destinations that DNS answers have opened for one replica, with the times of their expiry.</summary>
internal sealed class ResolvedAddresses
{
    public const int Most = 4096, MostOfOneAnswer = 512;

    // Many programs use an address for longer than its TTL.
    private const long GraceMs = 3_600_000, TtlMostMs = 86_400_000;

    // This extra time lets most repeated answers pass without a change in the kernel.
    private const long SlackMs = 300_000;

    private readonly Dictionary<Destination, long> _untilMs = [];

    public static long LifetimeMs(uint ttlSeconds) => Math.Min(ttlSeconds * 1000L, TtlMostMs) + GraceMs + SlackMs;

    public IEnumerable<(Destination Destination, long LeftMs)> Alive(long nowMs) =>
        _untilMs.Where(known => known.Value > nowMs).Select(known => (known.Key, known.Value - nowMs));

    public bool Lasts(Destination destination, long untilMs) =>
        _untilMs.TryGetValue(destination, out var knownMs) && knownMs >= untilMs - SlackMs;

    /// <summary>Returns the destinations that must make room for an answer. They would expire first.</summary>
    public IReadOnlyList<Destination> DisplacedBy(IReadOnlyCollection<Destination> answer)
    {
        var excess = _untilMs.Count + answer.Count(destination => !_untilMs.ContainsKey(destination)) - Most;
        return [.. _untilMs.Keys.Except(answer).OrderBy(destination => _untilMs[destination]).Take(excess)];
    }

    public void Put(Destination destination, long untilMs) => _untilMs[destination] = untilMs;

    public void Remove(Destination destination) => _untilMs.Remove(destination);
}
