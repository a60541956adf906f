using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.Control.Secrets;

/// <summary>Replaces the data key. All servers store the new key before any secret uses it, and delete the old one when
/// no secret uses it. So the rotation can stop after any step, and the next one completes it.</summary>
internal sealed class KeyRotation(HeldKey held, ClusterLock servers, ReplicatedStore store, Proposals proposals)
{
    private const int BatchBytes = 512 << 10;

    private bool _isRunning;
    private DataKey? _unused;

    private Cluster Cluster => store.State.Cluster!;

    public async Task<RotateDataKeyResponse> RotateAsync(
        RotateDataKeyRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        if (Interlocked.Exchange(ref _isRunning, true))
            throw Refusals.Precondition("the key is being replaced already");
        try
        {
            return await RunAsync(request.UnlockKey, caller, cancellation);
        }
        finally
        {
            _isRunning = false;
        }
    }

    private async Task<RotateDataKeyResponse> RunAsync(string unlockKey, Caller caller, CancellationToken cancellation)
    {
        FindUnlockKey(Cluster, unlockKey);
        var key = await DistributeAsync(cancellation);
        await proposals.CommitAsync(caller.Actor, cancellation, Switch(key, [], unlockKey));
        var count = 0;
        for (; NextBatch(key) is { Secrets.Count: > 0 } batch; count += batch.Secrets.Count)
            await proposals.CommitAsync(caller.Actor, cancellation, new Operation { ResealSecrets = batch });
        var revision = await proposals.CommitAsync(caller.Actor, cancellation, Switch(key, key.OtherIds, unlockKey));
        var missed = await servers.FollowersMissedAsync(Cluster, revision, cancellation);
        return new() { KeyId = key.Id, Secrets = count, Missed = { missed } };
    }

    private async Task<DataKey> DistributeAsync(CancellationToken cancellation)
    {
        var next = _unused ??= DataKey.Create();
        var both = held.For(Cluster).With(next);
        held.Take(both);
        held.Follow(Cluster);
        foreach (var (server, failure) in await servers.SendKeyAsync(Cluster, both, cancellation))
            if (failure is not null)
                throw Refusals.Precondition(
                    $"the key stays, because all servers must store the new one: {server.Hostname}: {failure}");
        _unused = null;
        // Another leader may have retired a key that an earlier attempt has left over.
        return Cluster.RetiredKeyIds.Contains(next.Id) ? await DistributeAsync(cancellation) : both.Prefer(next.Id)!;
    }

    private Operation Switch(DataKey key, IEnumerable<string> retired, string unlockKey)
    {
        var cluster = Cluster;
        var locked = FindUnlockKey(cluster, unlockKey)?.Lock(key.Without(retired)) ?? [];
        return new()
        {
            SwitchDataKey = new()
            {
                FromId = cluster.DataKeyId, ToId = key.Id, Retired = { retired },
                Lock = new() { InsteadOf = cluster.LockedKey, LockedKey = ByteString.CopyFrom(locked) },
            },
        };
    }

    private ResealSecrets NextBatch(DataKey key)
    {
        var (batch, bytes) = (new ResealSecrets(), 0);
        foreach (var secret in DataKeyChanges.SealedIn(store.State).Where(secret => secret.KeyId != key.Id))
        {
            batch.Secrets.Add(key.Reseal(secret));
            if ((bytes += secret.CalculateSize()) >= BatchBytes)
                break;
        }
        return batch;
    }

    private static UnlockKey? FindUnlockKey(Cluster cluster, string typed) => cluster.LockedKey.IsEmpty ? null
        : UnlockKey.TryParse(typed, out var key) && key.Unlock(cluster.LockedKey.Span) is not null ? key
        : throw Refusals.Invalid("the cluster is locked, so the rotation needs its unlock key, and this is not it");
}
