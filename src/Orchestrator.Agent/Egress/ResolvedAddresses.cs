using System.Net;

namespace Orchestrator.Agent.Egress;

/// <summary>The destinations that DNS answers have opened for one replica, with the times of their expiry.</summary>
internal sealed class ResolvedAddresses
{
    public const int Most = 4096, MostOfOneAnswer = 512;

    // Many programs use an address for longer than its TTL.
    private const long GraceMs = 3_600_000, TtlMostMs = 86_400_000;

    // This extra time lets most repeated answers pass without a change in the kernel.
    private const long SlackMs = 300_000;

    private const int MaxNamesOfDestination = 16;

    private readonly Dictionary<Destination, long> _untilMs = [];

    // The kernel keeps no names, so the destinations of an earlier agent have none.
    private readonly Dictionary<Destination, List<string>> _names = [];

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

    public void NoteName(Destination destination, string name)
    {
        var earlier = _names.GetValueOrDefault(destination) ?? [];
        _names[destination] = [.. earlier.Where(each => each != name).TakeLast(MaxNamesOfDestination - 1), name];
    }

    public void Remove(Destination destination)
    {
        _untilMs.Remove(destination);
        _names.Remove(destination);
    }

    public bool HasOpened(Destination destination) =>
        _untilMs.ContainsKey(destination) || _untilMs.ContainsKey(destination with { Port = 0 });

    /// <summary>Opens each known address for the ports that its names have now, and for no others.</summary>
    public void Review(Func<string, IPAddress, IReadOnlyList<int>> portsOf, bool keepsUnnamed)
    {
        var reopened = (
            from known in _names
            from name in known.Value
            from port in portsOf(name, known.Key.Address)
            select (Destination: known.Key with { Port = port }, Name: name, UntilMs: _untilMs[known.Key])).ToList();
        foreach (var destination in _untilMs.Keys.Where(each => !keepsUnnamed || _names.ContainsKey(each)).ToList())
            Remove(destination);
        foreach (var (destination, name, untilMs) in reopened.OrderByDescending(each => each.UntilMs))
            if (_untilMs.ContainsKey(destination) || (_untilMs.Count < Most && _untilMs.TryAdd(destination, untilMs)))
                NoteName(destination, name);
    }
}
