using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Orchestrator.Units;

namespace Orchestrator.Http.Proxy;

/// <summary>Chooses a replica for a request and connects to it. If connecting fails, it tries other replicas.</summary>
internal sealed class BackendSelection
{
    private const int ComparedMax = 8, FailuresMax = 6;
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(320));

    // A busy machine may drop the first packet of a connection, and the kernel sends it again only after one second.
    // Usually another replica is tried by then. If there is none, wait longer for this one.
    private static readonly TimeSpan s_connecting = TimeSpan.FromSeconds(1),
        s_connectingAlone = TimeSpan.FromSeconds(3.5);

    private bool _isAlone;
    private BackendProtocol _protocol;
    private HttpBackend? _preferred;

    /// <summary>The replica that handles the request, or has handled it last; null if no replica was ready.</summary>
    public HttpBackend? Backend { get; private set; }

    /// <summary>The number of times that a replica was chosen for the request.</summary>
    public int Attempts { get; private set; }

    /// <summary>True if a replica accepted the connection, but its TLS handshake or its certificate failed.</summary>
    public bool HasTlsFailed { get; private set; }

    public ConnectionPool Pool => Backend!.PoolFor(_protocol);

    /// <summary>Resets the state for the next request.</summary>
    public void Begin(BackendProtocol protocol, HttpBackend? preferred) =>
        (Backend, Attempts, HasTlsFailed, _protocol, _preferred) = (null, 0, false, protocol, preferred);

    /// <summary>Chooses a replica for the request, and returns a connection to it.</summary>
    /// <param name="find">Returns the current destination of the request, or null if it has none any more.</param>
    /// <param name="mayRepeat">True if the request may be sent again, see <see cref="ConnectionPool.TryTake"/>.</param>
    /// <param name="isFresh">True if the connection must be new, because another one broke during this request.</param>
    /// <returns>Null if no replica is ready or reachable. Otherwise the caller must call <see cref="Leave"/> after the
    /// request, because the replica's open requests are counted.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<BackendConnection?> ConnectAsync(Func<Destination<HttpBackend>?> find, bool mayRepeat,
        bool isFresh)
    {
        for (var failures = 0; failures < FailuresMax; failures++)
        {
            if (failures > 0)
                await Task.Delay(Pauses.After(failures));
            if (!TryEnter(find))
                return null;
            if (!isFresh && Pool.TryTake(mayRepeat) is { } kept)
                return kept;
            if (await TryConnectAsync(_isAlone ? s_connectingAlone : s_connecting) is { } made)
                return made;
            Leave();
        }
        return null;
    }

    /// <summary>Records that the replica no longer handles the request.</summary>
    public void Leave() => Backend!.Leave();

    // A part of the first attempts goes to canaries, replicas with a new version. If connecting fails, the next attempt
    // may use any replica, so that the request does not fail.
    private IReadOnlyList<HttpBackend> Candidates(Destination<HttpBackend>? destination) =>
        destination is null ? [] : Attempts == 0 && destination.CanaryPercent > 0
            ? destination.For(Random.Shared.Next(100)) : destination.Backends;

    /// <summary>
    /// Chooses a replica, and adds the request to its open requests until <see cref="Leave"/> is called.
    /// </summary>
    /// <returns>False if no replica is ready.</returns>
    public bool TryEnter(Func<Destination<HttpBackend>?> find)
    {
        var all = Candidates(find());
        _isAlone = all.Count == 1;
        Backend = ++Attempts == 1 && _preferred is { IsShunned: false } && _preferred.TryEnter() ? _preferred : null;
        if (Backend is not null)
            return true;
        for (var tries = 0; tries < FailuresMax && Choose(all) is { } chosen; tries++)
            if (chosen.TryEnter())
            {
                Backend = chosen;
                return true;
            }
        return false;
    }

    // Compare only a few replicas, beginning at a random one, because comparing all would take long in a large service.
    private static HttpBackend? Choose(IReadOnlyList<HttpBackend> all)
    {
        if (all.Count <= 1)
            return all.Count == 0 ? null : all[0];
        var (first, best) = (Random.Shared.Next(all.Count), (HttpBackend?)null);
        for (var i = 0; i < Math.Min(ComparedMax, all.Count); i++)
            if (all[(first + i) % all.Count] is var next && (best is null || next.Load < best.Load))
                best = next;
        return best;
    }

    private async ValueTask<BackendConnection?> TryConnectAsync(TimeSpan within)
    {
        try
        {
            return await Connecting.ConnectAsync(Backend!.Address, within, _protocol);
        }
        catch (Exception e) when (e is SocketException or AuthenticationException)
        {
            HasTlsFailed |= e is AuthenticationException;
            Backend!.Shun();
            return null;
        }
    }
}
