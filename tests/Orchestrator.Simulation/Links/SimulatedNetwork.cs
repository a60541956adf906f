using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Links;

/// <summary>Knows which machines can reach each other, separately for each direction, and how slow their networks
/// are.</summary>
internal sealed class SimulatedNetwork(Timeline time, Dice dice)
{
    private readonly HashSet<(string From, string To)> _cut = [];
    private readonly Dictionary<string, int> _slow = new(StringComparer.Ordinal);
    private readonly List<SimulatedStream> _streams = [];

    /// <summary>The virtual time at which a connection was last cut, healed or slowed.</summary>
    public long ChangedMs { get; private set; }

    public Timeline Time => time;

    public bool IsWhole => _cut.Count == 0;

    public bool Reaches(string from, string to) => !_cut.Contains((from, to));

    public bool ReachBoth(string a, string b) => Reaches(a, b) && Reaches(b, a);

    public bool Reaches(IReadOnlyList<string> hops)
    {
        for (var i = 1; i < hops.Count; i++)
            if (!Reaches(hops[i - 1], hops[i]))
                return false;
        return true;
    }

    public int Latency(IReadOnlyList<string> hops) => DelayOf(hops) + dice.Between(1, 3) * (hops.Count - 1);

    /// <summary>Returns the time by which slow networks delay a message on this way.</summary>
    public int DelayOf(IEnumerable<string> hops) => hops.Sum(hop => _slow.GetValueOrDefault(hop));

    public void Cut(string from, string to) => Change(() => _cut.Add((from, to)));

    public void Heal(string from, string to) => Change(() => _cut.Remove((from, to)));

    public void Slow(string machine, int byMs) => Change(() => _slow[machine] = byMs);

    public void HealAll() => Change(() =>
    {
        _cut.Clear();
        _slow.Clear();
    });

    /// <summary>Sends one message. It arrives only if the way is open both when it is sent and when it would
    /// arrive.</summary>
    public void Send(IReadOnlyList<string> hops, Action deliver)
    {
        if (Reaches(hops))
            time.After(Latency(hops), () =>
            {
                if (Reaches(hops))
                    deliver();
            });
    }

    public SimulatedStream Open(params IReadOnlyList<string> hops)
    {
        var stream = new SimulatedStream(this, hops);
        _streams.Add(stream);
        return stream;
    }

    public void Forget(SimulatedStream stream) => _streams.Remove(stream);

    /// <summary>Breaks all streams through this machine. Both ends are notified if they can be reached.</summary>
    public void Break(string machine)
    {
        foreach (var stream in _streams.Where(s => s.Passes(machine)).ToList())
            stream.Break();
    }

    /// <summary>Drops what the machine has not sent yet, because it has lost power. The other ends are not
    /// notified.</summary>
    public void Lose(string machine)
    {
        foreach (var stream in _streams)
            stream.Lose(machine);
    }

    private void Change(Action change)
    {
        change();
        ChangedMs = time.NowMs;
        foreach (var stream in _streams.ToList())
            stream.Pump();
    }
}
