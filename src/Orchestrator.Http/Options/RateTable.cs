using System.Net;
using System.Runtime.InteropServices;
using Orchestrator.Model;

namespace Orchestrator.Http.Options;

/// <summary>A token bucket for each client, stored as the time at which it is full again.</summary>
internal sealed class RateTable(RateLimit limit, int clientsMax)
{
    private static readonly TimeSpan s_sweep = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(uint, uint, int), TimeSpan> _full = [];
    private readonly TimeSpan _interval = TimeSpan.FromMilliseconds(limit.PerMs) / limit.Requests;
    private TimeSpan _swept;

    public int Count => _full.Count;

    /// <returns>Zero if the request may pass, or else the time until the next one may.</returns>
    public TimeSpan Take(IPAddress? client, TimeSpan now)
    {
        var key = KeyOf(client);
        lock (_lock)
        {
            // Clients that find the table full share one bucket. Evicting others would reset their limits.
            if (_full.Count >= clientsMax && !_full.ContainsKey(key) && !TryMakeRoom(now))
                key = default;
            ref var full = ref CollectionsMarshal.GetValueRefOrAddDefault(_full, key, out _);
            var wait = full - now - (_interval * (limit.Burst - 1));
            if (wait > TimeSpan.Zero)
                return wait;
            full = (full > now ? full : now) + _interval;
            return TimeSpan.Zero;
        }
    }

    private bool TryMakeRoom(TimeSpan now)
    {
        if (now - _swept < s_sweep)
            return false;
        _swept = now;
        foreach (var (key, full) in _full)
            if (full <= now)
                _full.Remove(key);
        return _full.Count < clientsMax;
    }

    // A client with IPv6 has a whole /64, so only the first half of the address counts.
    private static (uint High, uint Low, int Length) KeyOf(IPAddress? client)
    {
        Span<byte> bytes = stackalloc byte[16];
        return client is not null && client.TryWriteBytes(bytes, out var length)
            ? (BitConverter.ToUInt32(bytes), BitConverter.ToUInt32(bytes[4..]), length) : default;
    }
}
