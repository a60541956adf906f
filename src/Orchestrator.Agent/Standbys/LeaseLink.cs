using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Standbys;

/// <summary>The connection over which a standby extends the owner's lease. A large copy must not delay that, so it is
/// one of its own. It stays open, because only a server can give the ticket for a new one.</summary>
internal sealed class LeaseLink(
    StandbyParts parts, Func<StandbyOrder, CancellationToken, Task<CopyConnection>> connect) : IDisposable
{
    private const long StepMs = 500, IdleMs = 15_000, RetryMs = 1000;

    // The lease is over before a longer wait would end, but a new connection may still save it.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(4), s_idlePatience = TimeSpan.FromSeconds(30);

    private CopyConnection? _owner;
    private long _answeredMs;

    /// <returns>The time until the next step.</returns>
    public async Task<long> StepAsync(StandbyOrder order, CancellationToken stop)
    {
        if (!order.ExtendsLease
            || (_owner is not null && !parts.Grants.IsCutOff && parts.Time.NowMs() - _answeredMs < IdleMs))
            return StepMs;
        if (await StandbyParts.TryAsync(() => OfferAsync(order, stop)) is null)
            return StepMs;
        Dispose();
        return RetryMs;
    }

    public void Dispose() => Interlocked.Exchange(ref _owner, null)?.Dispose();

    private async Task OfferAsync(StandbyOrder order, CancellationToken stop)
    {
        using var limit = new TimeLimit(
            _owner is null || !parts.Grants.IsCutOff ? s_idlePatience : s_patience, parts.Time, stop);
        var offer = new LeaseOffer { Extends = _owner is not null && parts.Grants.TryGrant(order) };
        var volumes = order.Volumes.Select(volume => new KnownSnapshots { Name = volume.Name, Epoch = volume.Epoch });
        var owner = _owner ??= await connect(order, limit.Token);
        await owner.WriteAsync(new CopyRequest { Lease = offer, Volumes = { volumes } }, limit.Token);
        if (await owner.ReadAsync(CopyAnswer.Parser, limit.Token) is { Error.Length: > 0 } refusal)
            throw new IOException(refusal.Error);
        _answeredMs = parts.Time.NowMs();
    }
}
