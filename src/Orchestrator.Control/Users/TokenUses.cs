using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Control.Users;

/// <summary>Records the last use of tokens. It writes at most once an hour for each, and no call waits for that.
/// </summary>
internal sealed class TokenUses(ReplicatedStore store, Proposals proposals)
{
    private const long PrecisionMs = 3_600_000;
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<string, bool> _pending = new(StringComparer.Ordinal);

    public void Note(Login login)
    {
        if (login.Kind == LoginKind.Token && store.IsLeader
            && Math.Abs(proposals.NowMs - login.UsedMs) >= PrecisionMs && _pending.TryAdd(login.Id, true))
            RecordAsync(login.Id).Detach();
    }

    private async Task RecordAsync(string id)
    {
        using var limit = new TimeLimit(s_attempt);
        try
        {
            var use = new Operation { ChangeAccounts = new ChangeAccounts { UseToken = id } };
            await proposals.CommitAsync(Actors.Leader, limit.Token, use);
        }
        catch (Exception e) when (e is RpcException or NotLeaderException or NoRoomException or OutcomeUnknownException
            or OperationCanceledException)
        {
            // The next call with the token tries again.
        }
        finally
        {
            _pending.TryRemove(id, out _);
        }
    }
}
