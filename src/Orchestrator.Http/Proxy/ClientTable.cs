using Orchestrator.Linux;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// The table of all client connections of a port. It closes connections that are too slow. If there are too many, it
/// closes idle ones.
/// </summary>
internal sealed class ClientTable : IDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly HashSet<Client> _all = [];
    private readonly int _max;
    private readonly Timer _timer;

    public ClientTable(int max)
    {
        _max = max;
        _timer = Tick.Every(s_interval, Check);
    }

    public int Count
    {
        get
        {
            lock (_lock)
                return _all.Count;
        }
    }

    /// <summary>Adds a connection. If there are too many, it closes idle ones.</summary>
    /// <returns>False if there are too many connections and none is idle.</returns>
    public bool TryAdd(Client client)
    {
        lock (_lock)
            if (_all.Count < _max)
                return _all.Add(client);
        return TryMakeRoom() && TryAdd(client);
    }

    public void Remove(Client client)
    {
        lock (_lock)
            _all.Remove(client);
    }

    public void Dispose()
    {
        _timer.Dispose();
        foreach (var client in Snapshot())
            client.Dispose();
    }

    /// <summary>Closes connections without an open request. The others are closed after their requests.</summary>
    /// <param name="grace">A connection stays open until it has been idle for this time.</param>
    public void EndIdle(TimeSpan grace)
    {
        var idleBefore = Environment.TickCount64 - (long)grace.TotalMilliseconds;
        foreach (var client in Snapshot())
            client.EndSoon(idleBefore);
    }

    private Client[] Snapshot()
    {
        lock (_lock)
            return [.. _all];
    }

    private void Check()
    {
        var now = Environment.TickCount64;
        foreach (var client in Snapshot())
            client.Check(now);
    }

    // Close several idle connections at a time. During a flood of clients, a search through all connections for each
    // new one would take too long.
    private bool TryMakeRoom()
    {
        var idle = Snapshot().Where(c => c.IdleSince > 0).OrderBy(c => c.IdleSince).Take(1 + (_max / 100)).ToArray();
        foreach (var client in idle)
        {
            Remove(client);
            client.EndReading();
        }
        return idle.Length > 0;
    }
}
