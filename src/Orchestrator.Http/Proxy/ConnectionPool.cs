using Orchestrator.Linux;

namespace Orchestrator.Http.Proxy;

/// <summary>The open connections to one replica that no request uses at present.</summary>
/// <param name="announcesEnd">True for HTTP/2, whose servers announce the end of a connection.</param>
internal sealed class ConnectionPool(bool announcesEnd = false) : IDisposable
{
    // Many servers close idle connections after two seconds or later. Close them before that, because a request fails
    // if the server closes its connection at the same moment.
    private const int IdleMsMax = 1900, IdleMax = 1024;

    // Some servers close the connection after each response, and they do so within this time. A connection that has
    // stayed open for longer can be used again.
    private const int ProvenMs = 50;
    private const int DistrustMs = 60_000;

    private readonly Lock _lock = new();
    // Each thread that waits for sockets has a list of its own. A request should use a connection of its own thread,
    // because a response that arrives on another thread takes longer.
    private readonly List<BackendConnection>[] _idle =
        [.. Enumerable.Range(0, LoopSocket.Loops).Select(_ => new List<BackendConnection>())];
    private bool _isClosed, _keepsOpen;
    private long _distrustedUntil;

    /// <summary>
    /// Takes an unused connection for a request. It prefers the one that this thread used last, because the server is
    /// least likely to close it now.
    /// </summary>
    /// <param name="mayRepeat">True if the request may be sent again, in case the server closes the connection at this
    /// moment. Other requests get a connection only if the server is known to keep connections open.</param>
    /// <returns>Null if a new connection must be made.</returns>
    public BackendConnection? TryTake(bool mayRepeat)
    {
        var (now, own) = (Environment.TickCount64, LoopSocket.CurrentLoop);
        lock (_lock)
            for (var i = 0; i < _idle.Length; i++)
                if (TakeFrom(_idle[(own + i) % _idle.Length], mayRepeat, now) is { } connection)
                    return connection;
        return null;
    }

    /// <summary>Keeps a connection for the next request, or closes it if it cannot be used again.</summary>
    public void Return(BackendConnection connection)
    {
        var wasReused = connection.IsReused;
        var isOpen = connection.TryRest(OnEnded);
        lock (_lock)
        {
            isOpen = isOpen && !connection.HasEnded;
            if (isOpen)
                _keepsOpen |= wasReused;
            else
                Distrust();
            if (isOpen && !_isClosed && _idle[connection.Loop].Count < IdleMax / _idle.Length)
            {
                _idle[connection.Loop].Add(connection);
                return;
            }
        }
        connection.Close();
    }

    /// <summary>Closes the connections that have been unused for too long.</summary>
    public void CloseIdle()
    {
        var now = Environment.TickCount64;
        lock (_lock)
            foreach (var idle in _idle)
                Close(idle, idle.TakeWhile(c => now - c.IdleSince > IdleMsMax).Count());
    }

    /// <summary>Closes all connections. Connections that are returned later are closed, too.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            foreach (var idle in _idle)
                Close(idle, idle.Count);
        }
    }

    private static void Close(List<BackendConnection> idle, int count)
    {
        foreach (var connection in idle.Take(count))
            connection.Close();
        idle.RemoveRange(0, count);
    }

    private BackendConnection? TakeFrom(List<BackendConnection> idle, bool mayRepeat, long now)
    {
        for (var i = idle.Count - 1; i >= 0; i--)
            if (idle[i] is var next && (mayRepeat || announcesEnd || IsSure(next, now)))
            {
                idle.RemoveAt(i);
                if (next.TryWake())
                    return next;
                next.Close();
            }
        return null;
    }

    private bool IsSure(BackendConnection connection, long now)
    {
        var idle = now - connection.IdleSince;
        return now >= _distrustedUntil && idle < IdleMsMax / 2 && (idle >= ProvenMs || _keepsOpen);
    }

    private void OnEnded(BackendConnection connection)
    {
        lock (_lock)
        {
            if (!_idle[connection.Loop].Remove(connection))
                return;
            Distrust();
        }
        connection.Close();
    }

    private void Distrust() => (_keepsOpen, _distrustedUntil) = (false, Environment.TickCount64 + DistrustMs);
}
