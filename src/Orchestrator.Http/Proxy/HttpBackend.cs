using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Http.Proxy;

/// <summary>A replica that gets HTTP requests, with its open connections and the number of its open requests.</summary>
internal sealed class HttpBackend(IPEndPoint address) : IDisposable
{
    // After a failed connection, avoid the replica for this time. Its machine may have failed, and each attempt would
    // take the whole timeout.
    private const int ShunnedMs = 2000;

    private readonly ConnectionPool _connections = new();
    private readonly ConcurrentDictionary<BackendProtocol, ConnectionPool> _others = [];
    private int _active;
    private volatile bool _isDisposed;
    private long _shunnedUntil;

    public IPEndPoint Address => address;

    /// <summary>The tick count at which the routes first led to it.</summary>
    public long SinceMs { get; } = Environment.TickCount64;

    /// <summary>The counters of its version; null if the servers do not tell the version.</summary>
    public RouteRecords? Records { get; set; }

    /// <summary>The address as the access log shows it.</summary>
    public byte[] Name { get; } = Encoding.ASCII.GetBytes(address.ToString());

    /// <summary>The value of sticky cookies, which is the same on all nodes.</summary>
    public string Token =>
        field ??= Convert.ToHexStringLower(SHA256.HashData(address.Address.GetAddressBytes()), 0, 8);

    /// <summary>
    /// The number of open requests, or a very high number after a failed connection. Replicas with a lower load are
    /// preferred.
    /// </summary>
    public int Load => Volatile.Read(ref _active) + (IsShunned ? int.MaxValue / 2 : 0);

    public bool IsShunned => Volatile.Read(ref _shunnedUntil) is > 0 and var until && Environment.TickCount64 < until;

    /// <summary>Adds a request to the open requests of this replica, until <see cref="Leave"/> is called.</summary>
    /// <returns>False if the replica must not get requests any more.</returns>
    public bool TryEnter()
    {
        if (_isDisposed)
            return false;
        Interlocked.Increment(ref _active);
        return true;
    }

    public void Leave() => Interlocked.Decrement(ref _active);

    public ConnectionPool PoolFor(BackendProtocol protocol)
    {
        if (protocol.IsPlain)
            return _connections;
        var pool = _others.GetOrAdd(protocol, p => new ConnectionPool(announcesEnd: p.IsHttp2));
        if (_isDisposed)
            pool.Dispose();
        return pool;
    }

    public void CloseIdle()
    {
        foreach (var pool in _others.Values.Append(_connections))
            pool.CloseIdle();
    }

    /// <summary>Prefers other replicas for some time, because connecting to this one failed.</summary>
    public void Shun() => Volatile.Write(ref _shunnedUntil, Environment.TickCount64 + ShunnedMs);

    /// <summary>
    /// Refuses new requests, and lets the open ones end. It closes connections without a request at once, because a
    /// replica that is stopping may wait for that.
    /// </summary>
    public void Dispose()
    {
        _isDisposed = true;
        foreach (var pool in _others.Values.Append(_connections))
            pool.Dispose();
    }
}
