using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>Chooses the node through which an outbound-only node reaches the others of its kind. WireGuard checks
/// source addresses, so both ends must choose the same one. Each takes the first that answers, in the same order.
/// That needs no server, which may have failed together with the relay.</summary>
/// <param name="relay">The number of the relay that is in use, or 0.</param>
/// <param name="startMs">The present time.</param>
internal sealed class RelayChoice(int relay, long startMs)
{
    public const long SilenceMs = 5000;

    private const int Spares = 2;

    // A restart of the agent must not change the relay.
    private readonly Dictionary<int, long> _heardMs = new Dictionary<int, long> { [relay] = startMs };

    /// <summary>Returns the numbers of the possible relays in their order, or null if no relay is needed.</summary>
    public static IReadOnlyList<int>? CandidatesAmong(IReadOnlyList<Peer> peers) =>
        !peers.Any(peer => peer.OutboundOnly) ? null
        : [.. peers.Where(peer => !peer.OutboundOnly && peer.WireguardKey.Length > 0)
            .OrderBy(peer => peer.RelaysLast).ThenBy(peer => peer.Number).Select(peer => peer.Number)];

    public void Hear(int number, long nowMs) => _heardMs[number] = nowMs;

    /// <returns>The first candidate that answers, or null.</returns>
    public int? Choose(IReadOnlyList<int> candidates, long nowMs) =>
        candidates.Select(number => (int?)number).FirstOrDefault(number => Answers(number!.Value, nowMs));

    /// <summary>Returns the candidates whose answer matters: the relay, those before it, and a few after it.</summary>
    public IEnumerable<int> ToAsk(IReadOnlyList<int> candidates, long nowMs) =>
        candidates.Take(candidates.TakeWhile(number => !Answers(number, nowMs)).Count() + 1 + Spares);

    private bool Answers(int number, long nowMs) =>
        _heardMs.TryGetValue(number, out var heardMs) && nowMs - heardMs <= SilenceMs;
}
