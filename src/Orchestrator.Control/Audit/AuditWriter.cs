using System.Threading.Channels;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Audit;

/// <summary>Stores the audit records that are not part of a change. Refusals are collected, so that a flood of them
/// costs one small change in a second.</summary>
internal sealed class AuditWriter(
    ReplicatedStore store, Proposals proposals, Identity identity, TimeProvider time, ILogger logger)
{
    private const int OfStrangers = 20, OfOneUser = 200, WaitingMost = 2000, BatchMost = 500;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_attempt = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly List<AuditRecord> _waiting = [];
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private Task _flush = Task.CompletedTask;

    public bool IsOn => store.State.Cluster is not null;

    public AuditRecord Begin(Caller caller, string method) => new()
    {
        AtMs = time.GetUtcNow().ToUnixTimeMilliseconds(), User = caller.Name, Login = caller.Login?.Id ?? "",
        Address = caller.Address, Method = method, Action = $"call {method}", TokenMadeBy = caller.Login?.CreatedBy
            ?? "",
        Origin = caller.Login?.Run,
    };

    /// <summary>Returns when the record is committed. If the cluster accepts no changes, the record waits and the call
    /// goes on, because people need shells and backups most when a disk is full.</summary>
    public async Task WriteAsync(AuditRecord record)
    {
        record = AuditTrail.Shorten(record);
        if (store.IsLeader && await TrySendAsync([record]))
            return;
        logger.LogInformation("{User} at {Address}: {Action}", record.User, record.Address, record.Action);
        Add(record);
    }

    public void Refuse(AuditRecord record, string reason) =>
        Add(AuditTrail.Shorten(new(record) { Outcome = AuditOutcome.Refused, Reason = reason }));

    /// <summary>Records the end of a call that has started. The message is left out, because it may quote values.
    /// </summary>
    public void Fail(AuditRecord record, StatusCode status) =>
        Add(AuditTrail.Shorten(new(record) { Outcome = AuditOutcome.Failed, Reason = $"{status}" }));

    public Task CommitAsync(AuditRecords records, CancellationToken cancellation) =>
        proposals.CommitAsync(Actors.Leader, cancellation, new Operation { AppendAudit = records });

    public async Task RunAsync(CancellationToken cancellation)
    {
        await foreach (var _ in _wake.Reader.ReadAllAsync(cancellation))
        {
            await FlushAsync();
            await Task.Delay(s_pause, time, cancellation);
        }
    }

    /// <summary>Returns when each record that waits now had one attempt to be stored.</summary>
    public Task FlushAsync()
    {
        lock (_lock)
        {
            var batches = _waiting.Chunk(BatchMost).ToList();
            _waiting.Clear();
            return _flush = SendAfterAsync(_flush, batches);
        }
    }

    private async Task SendAfterAsync(Task earlier, List<AuditRecord[]> batches)
    {
        await earlier.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        foreach (var batch in batches)
            if (!await TrySendAsync(batch))
                Array.ForEach(batch, record => Add(record.Clone()));
    }

    private void Add(AuditRecord record)
    {
        lock (_lock)
        {
            var own = _waiting.FindAll(other => (other.User, other.Outcome) == (record.User, record.Outcome));
            if (own.Count >= (record.User.Length == 0 ? OfStrangers : OfOneUser) && !own.Exists(o => IsSame(o, record)))
                (record.Address, record.Method, record.Stack, record.Action, record.Reason) = ("", "", "", "more", "");
            if (own.Find(other => IsSame(other, record)) is { } same)
                same.Repeats += record.Repeats + 1;
            else if (IsOn && _waiting.Count < WaitingMost)
                _waiting.Add(record);
        }
        _wake.Writer.TryWrite(true);
    }

    private static bool IsSame(AuditRecord one, AuditRecord other) =>
        (one.Address, one.Stack, one.Action, one.Reason) == (other.Address, other.Stack, other.Action, other.Reason);

    private async Task<bool> TrySendAsync(AuditRecord[] records)
    {
        using var limit = new TimeLimit(s_attempt);
        var batch = new AuditRecords { Records = { records } };
        try
        {
            await limit.RunAsync(
                "the commit", token => store.IsLeader ? CommitAsync(batch, token) : ForwardAsync(batch, token));
            return true;
        }
        catch (Exception e) when (e is RpcException or NotLeaderException or NoRoomException or OutcomeUnknownException
            or OperationCanceledException)
        {
            logger.LogDebug("audit records cannot be stored yet: {Reason}", e.Message);
            return false;
        }
    }

    private async Task ForwardAsync(AuditRecords batch, CancellationToken cancellation)
    {
        var cluster = store.State.Cluster ?? throw Refusals.Unavailable("this server is joining the cluster");
        using var servers = new ServerChannel([.. cluster.Servers.Select(s => s.ApiAddress)], identity);
        await new Model.Membership.MembershipClient(servers).RecordAuditAsync(batch, cancellationToken: cancellation);
    }
}
